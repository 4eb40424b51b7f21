// The released name of this header.
#pragma once

#include "client/newcomer_catch_up.h"
