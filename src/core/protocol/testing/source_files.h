// Files of the repository that tests compare with the program.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace zef::protocol::testing {

// `path` is relative to the repository's root, which is the working directory or one of its parents.
inline std::string read_source(const std::string& path) {
  for (std::filesystem::path at = std::filesystem::current_path();; at = at.parent_path()) {
    if (std::ifstream file(at / path); file)
      return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
    if (at == at.root_path()) break;
  }
  ADD_FAILURE() << "no " << path << " here or above: run this test inside the repository";
  return {};
}

}  // namespace zef::protocol::testing
