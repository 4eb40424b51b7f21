cmake_minimum_required(VERSION 3.25)

# The version of the program, the packages, the chart and the SDK. After changing it, run scripts/version.
project(zef VERSION 0.6.0 LANGUAGES CXX C)

list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_SOURCE_DIR}/cmake")
include(GNUInstallDirs)
include(compiler)
zef_check_compiler("${CMAKE_CXX_COMPILER_ID}" "${CMAKE_CXX_COMPILER_VERSION}")

option(ZEF_TESTS "Tests, benchmarks and fuzzers too; they need more libraries than the programs" ${PROJECT_IS_TOP_LEVEL})
option(ZEF_FUZZERS "Target zef_fuzzers, and what libFuzzer needs to know of all code (needs clang)" OFF)
option(ZEF_MUTANTS "Rules can be broken by name (src/foundation/base/mutant.h): for the simulation only, never to be shipped" OFF)
set(ZEF_SANITIZE "" CACHE STRING "Sanitizers, comma-separated: address,undefined or thread")
option(ZEF_SANITIZE_ALL "Also sanitize the tests and the commands (cmake/sanitizers.cmake)" ON)

include(toolchain)
include(sanitizers)
# As a header, not as a definition on the command line of every file: what does not include it (base/mutant.h) is the
# same with and without mutants, and ccache compiles it once.
configure_file(cmake/zef_mutants.h.in generated/zef_mutants.h)
include(libraries)
include(optimization)
include(modules)
include(version)
include(data_files)

if(NOT PROJECT_IS_TOP_LEVEL)  # as with FetchContent: the other project builds only the libraries that it links
  set_property(DIRECTORY PROPERTY EXCLUDE_FROM_ALL TRUE)
endif()

enable_testing()
add_subdirectory(src)
zef_write_graph("${PROJECT_BINARY_DIR}/modules.mmd")
include(install)
if(ZEF_TESTS)
  zef_write_program_lists()
  add_subdirectory(tests)
endif()
