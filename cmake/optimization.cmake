# How much each module is optimised, and the precompiled header that goes with that level. Code generation is most of the
# compile time, so only hot paths get -O2.
#
#            plain   with sanitizers
#   speed    -O2     -Oz               every transfer passes through it
#   size     -Oz     -O0               stores, the controller, wallets, test helpers
#   none     -O0     -O0               other services, commands and tests
#
# The linker keeps the first copy of an inline function that it meets, so an unoptimised copy could replace an optimised one
# in the whole program. Programs therefore link the most optimised objects first (zef_optimized_objects), and
# tests/build/inline_copies.py checks the result. For the same reason, sanitized objects precede all others.
#
# Files may not rely on a precompiled header: `make lint THOROUGH=1` compiles them without one, and so does ZEF_PCH=OFF.

option(ZEF_PCH "Use precompiled headers" ON)

set(ZEF_FLAGS_speed "")
set(ZEF_FLAGS_size "$<$<CONFIG:Release>:-Oz>")
set(ZEF_FLAGS_none "$<$<CONFIG:Release>:-O0>")

# No header in these sets may include base/mutant.h, or the mutants preset would share nothing with the release build.
# Name every header relative to an include directory. CMake copies the name into the generated header, and an absolute path
# there would give each checkout its own compiler cache entries (tests/build/precompiled_test.cmake).
set(ZEF_HEADERS_common
  <algorithm> <array> <bit> <chrono> <compare> <cstddef> <cstdint> <cstring> <deque> <expected> <filesystem>
  <functional> <map> <memory> <optional> <set> <span> <string> <string_view> <tuple> <unordered_map> <utility>
  <variant> <vector> <fmt/core.h>)
set(ZEF_HEADERS_protocol ${ZEF_HEADERS_common} <protocol/precompiled.h> <base/log.h> <codec/json.h> <net/flow.h> <net/rpc.h>
  <store/object_store.h>)
set(ZEF_HEADERS_program ${ZEF_HEADERS_protocol} <http/client.h> <ledger/peer_messages.h> <ledger/map/shard_map.h>
  <wallet/wallet.h> <rest/endpoint.h> <terminal/command.h>)

if(ZEF_PCH AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # clang finds x.hxx.pch for x.hxx by itself. CMake's own option names the header where ccache does not recognise a path,
  # so other checkouts would miss the cache.
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -include <PCH_HEADER>)
else()
  set(ZEF_PCH OFF)
endif()

# Creates the library that precompiles a set of headers, unless it exists.
function(zef_pch_library target headers options)
  if(TARGET ${target})
    return()
  endif()
  file(GENERATE OUTPUT "${PROJECT_BINARY_DIR}/${target}.cpp" CONTENT "")
  add_library(${target} STATIC EXCLUDE_FROM_ALL "${PROJECT_BINARY_DIR}/${target}.cpp")
  target_link_libraries(${target} PUBLIC zef_options fmt::fmt ${ARGN})
  target_precompile_headers(${target} PRIVATE ${headers})
  # Without a time stamp, the same header gives the same bytes, and ccache finds what was compiled with it.
  target_compile_options(${target} PRIVATE ${options} "SHELL:-Xclang -fno-pch-timestamp")
  set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER
    "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/precompile.sh;${PROJECT_SOURCE_DIR}")
endfunction()

# Compiles a target like the module: with its level, unless OPTIMIZE names another, and with the headers that it needs.
# TEST: unoptimised, with GoogleTest. SHIPPED: its objects are part of the module. FUZZER: sanitized for a fuzzer.
function(zef_compile_as target module)
  cmake_parse_arguments(PARSE_ARGV 2 arg "TEST;SHIPPED;FUZZER" "OPTIMIZE" "")
  get_target_property(level zef_${module} ZEF_OPTIMIZE)
  get_target_property(uses zef_${module} ZEF_USES)
  if(arg_TEST)
    set(level none)
  elseif(ZEF_MUTANTS AND arg_SHIPPED AND module MATCHES "^(ledger|controller)$")
    set(level speed)  # the simulation's failovers and placements otherwise take over a fifth of its time
  elseif(arg_OPTIMIZE)
    set(level ${arg_OPTIMIZE})
  elseif(NOT level)
    set(level speed)
  endif()
  if(NOT DEFINED ZEF_FLAGS_${level})
    message(FATAL_ERROR "module '${module}': OPTIMIZE is speed, size or none, not '${level}'")
  endif()

  zef_is_sanitized(sanitized ${module} "${arg_SHIPPED}" "${arg_FUZZER}")
  set(options ${ZEF_FLAGS_${level}})
  if(sanitized AND level STREQUAL "speed")  # -Oz compiles nearly as quickly as -O0, and runs much faster
    set(options ${ZEF_FLAGS_size} ${ZEF_SANITIZER_FLAGS})
    set(level sanitized_speed)
  elseif(sanitized)
    set(options ${ZEF_FLAGS_none} ${ZEF_SANITIZER_FLAGS})
    set(level sanitized_none)
  endif()
  if(sanitized AND NOT arg_TEST)
    list(APPEND options ${ZEF_COVERAGE_FLAGS})
  endif()
  target_compile_options(${target} PRIVATE ${options})
  if(arg_SHIPPED)
    get_target_property(library zef_${module} ZEF_LIBRARY)
    set_property(TARGET ${library} APPEND PROPERTY ZEF_OBJECTS_${level} "$<TARGET_OBJECTS:${target}>")
  endif()
  if(NOT ZEF_PCH)
    return()
  endif()

  set(kind common)
  set(libraries "")
  if(arg_TEST AND (module STREQUAL "terminal" OR "terminal" IN_LIST uses))
    set(kind program)
    set(libraries CLI11::CLI11)
  elseif("protocol" IN_LIST uses OR "ledger" IN_LIST uses OR (module STREQUAL "protocol" AND NOT arg_SHIPPED))
    set(kind protocol)
  endif()
  set(headers ${ZEF_HEADERS_${kind}})
  if(arg_TEST)
    string(REPLACE none test level ${level})
    list(APPEND headers <gmock/gmock.h> <gtest/gtest.h>)
    list(APPEND libraries GTest::gmock)
  endif()
  zef_pch_library(zef_${kind}_${level}_pch "${headers}" "${options}" nlohmann_json::nlohmann_json ${libraries})
  target_precompile_headers(${target} REUSE_FROM zef_${kind}_${level}_pch)
endfunction()

# For vector kernels, which most tests spend most of their time in unless the kernels are inlined.
# Inlined and sanitized, they compile five times slower, so only ZEF_SANITIZE_ALL sanitizes those that match `kernels`.
function(zef_optimize_under_sanitizers module pattern kernels)
  if(NOT ZEF_SANITIZE MATCHES "address")
    return()
  endif()
  get_target_property(files zef_${module} SOURCES)
  list(FILTER files INCLUDE REGEX "${pattern}")
  set_source_files_properties(${files} PROPERTIES SKIP_PRECOMPILE_HEADERS ON
    COMPILE_OPTIONS "-O2;-fno-sanitize-address-outline-instrumentation")
  if(NOT ZEF_SANITIZE_ALL)
    list(FILTER files INCLUDE REGEX "${kernels}")
    set_source_files_properties(${files} PROPERTIES
      COMPILE_OPTIONS "-O2;-fno-sanitize=all;-Wno-unused-command-line-argument")
  endif()
endfunction()

# The sanitized and the optimised objects of a module and of all that it uses, in the order in which they are linked.
function(zef_optimized_objects result module)
  set(modules ${module})
  set(order ${ZEF_MODULES})
  list(REVERSE order)
  foreach(one IN LISTS order)
    if(one IN_LIST modules)
      get_property(uses TARGET zef_${one} PROPERTY ZEF_USES)
      list(APPEND modules ${uses})
    endif()
  endforeach()
  list(REVERSE order)
  set(objects "")
  foreach(level IN ITEMS sanitized_speed sanitized_none speed size)
    foreach(one IN LISTS order)
      if(one IN_LIST modules)
        get_target_property(library zef_${one} ZEF_LIBRARY)
        get_property(its TARGET ${library} PROPERTY ZEF_OBJECTS_${level})
        list(APPEND objects ${its})
      endif()
    endforeach()
  endforeach()
  list(REMOVE_DUPLICATES objects)
  set(${result} ${objects} PARENT_SCOPE)
endfunction()
