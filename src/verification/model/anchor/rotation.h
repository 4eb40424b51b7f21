// The model of a watermark that rotates through several objects (A10). The main model takes a watermark for one object
// with a compare-and-set. This one checks that the rotation keeps that promise, although no read of it is atomic.
#pragma once

#include "model/anchor/model.h"

namespace zef::model::anchor {

inline constexpr int ring_max = 3;
inline constexpr int writes_max = 8;

// Uses `ring`, `writes`, `rescuers` and `fault`, which is none, process or watermark.
SearchResult search_rotation(const Bounds& bounds, Rule rule);

}  // namespace zef::model::anchor
