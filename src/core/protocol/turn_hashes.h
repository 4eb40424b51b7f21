// The released name of this header.
#pragma once

#include "protocol/tick_hashes.h"
