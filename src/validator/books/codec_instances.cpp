#include "books/chapter.h"

ZEF_CODEC_DEFINE(zef::books::Certified);
