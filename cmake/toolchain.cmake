# Language level, warnings, linker, compiler cache: what every target is built with.

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()
# Assertions of the project (ZEF_CHECK) do not depend on NDEBUG. Without line tables, which are a fifth of the time: the
# same commit built with CXXFLAGS=-gline-tables-only has the same code, and says what line an address is.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g")
# The same bytes from every checkout.
add_compile_options("-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.")

# Of this project's own files: whoever uses its libraries has warnings of their own.
add_compile_options(-Wall -Wextra -Werror -Wshadow -Wnon-virtual-dtor -Wextra-semi -Wunused-result
  -Wno-missing-field-initializers -fno-omit-frame-pointer)

# What every module needs, and whoever uses one.
add_library(zef_options INTERFACE)
target_compile_features(zef_options INTERFACE cxx_std_23)
target_include_directories(zef_options INTERFACE
  "$<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/generated>"
  "$<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/zef>")

find_program(LLD NAMES ld.lld-19 ld.lld)
if(LLD AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_link_options("-fuse-ld=lld")
endif()

find_program(CCACHE ccache)
if(CCACHE)
  # Paths relative to the project, so that all checkouts and build folders share what was compiled. The sloppiness is what
  # precompiled headers need (cmake/optimization.cmake).
  set(CMAKE_CXX_COMPILER_LAUNCHER "${CMAKE_COMMAND}" -E env
    "CCACHE_BASEDIR=${PROJECT_SOURCE_DIR}" CCACHE_NOHASHDIR=1 CCACHE_PCH_EXTSUM=1
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime "${CCACHE}")
endif()
