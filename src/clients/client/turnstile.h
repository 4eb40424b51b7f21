// The released name of this header.
#pragma once

#include "client/priority_semaphore.h"
