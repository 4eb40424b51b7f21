#include "books/account_segment.h"

ZEF_CODEC_DEFINE(zef::books::Certified);
