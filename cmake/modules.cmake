# Declares the layers and modules of src/. A layer is a directory src/<layer>/ and an include root. A module is one library
# `zef_<module>` made of the files in src/<layer>/<module>/; x_test.cpp, x_bench.cpp and x_fuzz.cpp beside x.cpp become its
# tests, benchmarks and fuzzers.
#
#   zef_layer(<name>)
#   zef_bundle(<name> <modules that are compiled as one library, with the settings of the first>)
#   zef_module(<name> USES <modules that it includes> LIBRARIES <external libraries>
#              TEST_USES <further modules that only its tests include, of any layer> TEST_LIBRARIES <...>
#              PARTS <its subdirectories from the bottom up, each as "name" or "name: parts that it includes">
#              OPTIMIZE <speed (default), size or none; cmake/optimization.cmake>
#              HOT <regular expression: files that are optimised for speed all the same>
#              COLD <regular expression: files that are not optimised, whatever the module's level>
#              FUZZED <regular expression: parsers that are sanitized although their module is not; cmake/sanitizers.cmake>
#              APART <regular expression: files that are left out of the unity build>)
#   zef_program(<target> NAME <file name> MODULE <module whose main.cpp it is>)
#
# Configuring and building fail when a file includes a module that is not in USES. USES may name only modules that were
# declared earlier, so there can be no cycle and no edge to a higher layer. PARTS applies the same rule inside a module,
# whose top level may include every part. A header at the top level belongs to the part that holds its .cpp, so that supported
# headers keep short names. Tests, benchmarks, fuzzers and testing/ are exempt from PARTS.
#
# Each module is one unity build, and so are its tests: file-local names must be unique within a module.
#
# The modules of a bundle share one unity build, so that their common headers are parsed and instantiated once. Each keeps
# its own target, tests and include rules. No module outside a bundle may lie between two of its modules.

include(GoogleTest)
include("${CMAKE_CURRENT_LIST_DIR}/edges.cmake")
include("${CMAKE_CURRENT_LIST_DIR}/graph.cmake")

option(ZEF_UNITY "Compile the files of each module as one translation unit" ON)

set(ZEF_UNIT_TEST_SECONDS_MAX 300)
if(ZEF_SANITIZE)
  set(ZEF_UNIT_TEST_SECONDS_MAX 900)  # most modules are unoptimised then
endif()
set(ZEF_MODULES "" CACHE INTERNAL "")
set(ZEF_CMAKE_DIR "${CMAKE_CURRENT_LIST_DIR}")
add_custom_target(zef_benches)
add_custom_target(zef_shipped_tests)  # the unit tests of all modules outside the verification layer

function(zef_layer layer)
  set(ZEF_LAYER ${layer} PARENT_SCOPE)
  file(WRITE "${PROJECT_BINARY_DIR}/layers/${layer}" "")  # its files that scripts/lint checks together
  set_property(GLOBAL APPEND PROPERTY ZEF_LAYERS ${layer})
  target_include_directories(zef_options INTERFACE "$<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/${layer}>")
endfunction()

function(zef_bundle name)
  add_library(zef_${name}_bundle STATIC)
  set_target_properties(zef_${name}_bundle PROPERTIES ZEF_MEMBERS "${ARGN}")
  zef_unity(zef_${name}_bundle)
  foreach(module IN LISTS ARGN)
    set(ZEF_BUNDLE_OF_${module} zef_${name}_bundle PARENT_SCOPE)
  endforeach()
endfunction()

# Sorts the files of a module into `<prefix>_headers`, `_sources`, `_mains` (main.cpp), `_tests`, `_benches` and `_fuzzers`.
# The helpers in testing/, which only tests, benchmarks and fuzzers may use, go into `_testing` and `_testing_headers`.
function(zef_module_files prefix dir)
  file(GLOB_RECURSE headers CONFIGURE_DEPENDS "${dir}/*.h")
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS "${dir}/*.cpp")
  if(NOT CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64)$")
    list(FILTER sources EXCLUDE REGEX "/(avx|ifma)[a-z0-9_]*\\.cpp$")  # kernels for x86-64, with their tests
  endif()
  foreach(kind IN ITEMS test bench fuzz)
    set(${kind}_files ${sources})
    list(FILTER ${kind}_files INCLUDE REGEX "_${kind}\\.cpp$")
  endforeach()
  set(mains ${sources})
  list(FILTER mains INCLUDE REGEX "/main\\.cpp$")
  list(FILTER sources EXCLUDE REGEX "_(test|bench|fuzz)\\.cpp$|/main\\.cpp$")
  set(testing ${sources})
  list(FILTER testing INCLUDE REGEX "/testing/")
  list(FILTER testing EXCLUDE REGEX "/enable_costly_checks\\.cpp$")  # benchmarks link the other helpers too
  list(FILTER sources EXCLUDE REGEX "/testing/")
  set(testing_headers ${headers})
  list(FILTER testing_headers INCLUDE REGEX "/testing/")
  list(FILTER headers EXCLUDE REGEX "/testing/")

  set(${prefix}_headers ${headers} PARENT_SCOPE)
  set(${prefix}_sources ${sources} PARENT_SCOPE)
  set(${prefix}_mains ${mains} PARENT_SCOPE)
  set(${prefix}_tests ${test_files} PARENT_SCOPE)
  set(${prefix}_benches ${bench_files} PARENT_SCOPE)
  set(${prefix}_fuzzers ${fuzz_files} PARENT_SCOPE)
  set(${prefix}_testing ${testing} PARENT_SCOPE)
  set(${prefix}_testing_headers ${testing_headers} PARENT_SCOPE)
endfunction()

# Checks the includes now, and again in each build after a file of the module has changed.
function(zef_module_edges module dir parts allowed files test_allowed test_files)
  file(GLOB all_modules LIST_DIRECTORIES true "${CMAKE_CURRENT_SOURCE_DIR}/*/*")
  list(TRANSFORM all_modules REPLACE "^.*/" "")
  zef_check_edges(${module} "${allowed}" "${files}" "${all_modules}" FALSE)
  zef_check_edges(${module} "${test_allowed}" "${test_files}" "${all_modules}" TRUE)
  zef_check_parts(${module} "${dir}" "${parts}" "${files}")

  set(stamp "${CMAKE_CURRENT_BINARY_DIR}/${module}.edges")
  set(depends ${files} ${test_files})
  foreach(list IN ITEMS allowed files test_allowed test_files all_modules parts)
    list(JOIN ${list} "," ${list})
  endforeach()
  add_custom_command(OUTPUT "${stamp}"
    COMMAND "${CMAKE_COMMAND}" "-DMODULE=${module}" "-DALLOWED=${allowed}" "-DFILES=${files}"
      "-DTEST_ALLOWED=${test_allowed}" "-DTEST_FILES=${test_files}" "-DMODULES=${all_modules}" "-DSTAMP=${stamp}"
      "-DDIR=${dir}" "-DPARTS=${parts}" -P "${ZEF_CMAKE_DIR}/edges.cmake"
    DEPENDS ${depends} "${ZEF_CMAKE_DIR}/edges.cmake"
    COMMENT "Checking what module ${module} includes" VERBATIM)
  add_custom_target(zef_${module}_edges ALL DEPENDS "${stamp}")
endfunction()

function(zef_unity target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${ZEF_UNITY} UNITY_BUILD_BATCH_SIZE 0)
endfunction()

# Sets the options of the library that holds a module. The other modules of a bundle must agree with its first.
function(zef_compile_library library module members)
  list(GET members 0 first)
  if(module STREQUAL first)
    zef_compile_as(${library} ${module} SHIPPED)
    return()
  elseif(NOT TARGET zef_${first})
    message(FATAL_ERROR "module '${module}' is declared before '${first}', the first of its bundle")
  endif()
  foreach(one IN ITEMS ${module} ${first})
    get_target_property(level zef_${one} ZEF_OPTIMIZE)
    zef_is_sanitized(sanitized ${one} TRUE FALSE)
    set(settings_${one} "${level} ${sanitized}")
  endforeach()
  if(NOT settings_${module} STREQUAL settings_${first})
    message(FATAL_ERROR "modules '${first}' and '${module}' share a bundle, so optimise and sanitize them alike")
  endif()
endfunction()

# Compiles some files of a module at another level. Further arguments go to zef_compile_as.
function(zef_module_part module part level sources libraries)
  if(NOT sources)
    return()
  endif()
  add_library(zef_${module}_${part} OBJECT ${sources})
  target_link_libraries(zef_${module}_${part} PRIVATE zef_options ${libraries})
  zef_unity(zef_${module}_${part})
  zef_compile_as(zef_${module}_${part} ${module} SHIPPED OPTIMIZE ${level} ${ARGN})
  get_target_property(library zef_${module} ZEF_LIBRARY)
  target_sources(${library} PRIVATE $<TARGET_OBJECTS:zef_${module}_${part}>)
endfunction()

function(zef_module module)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "OPTIMIZE;HOT;COLD;FUZZED;APART" "USES;PARTS;LIBRARIES;TEST_USES;TEST_LIBRARIES")
  foreach(other IN LISTS arg_USES)
    if(NOT other IN_LIST ZEF_MODULES)
      message(FATAL_ERROR "module '${module}' names '${other}', which is not declared below it")
    endif()
  endforeach()
  set(ZEF_MODULES "${ZEF_MODULES};${module}" CACHE INTERNAL "")
  set(dir "${CMAKE_CURRENT_SOURCE_DIR}/${ZEF_LAYER}/${module}")
  zef_module_files(module "${dir}")
  zef_module_edges(${module} "${dir}" "${arg_PARTS}"
    "${module};${arg_USES}" "${module_headers};${module_sources};${module_mains}"
    "${module};${arg_USES};${arg_TEST_USES}"
    "${module_testing_headers};${module_testing};${module_tests};${module_benches};${module_fuzzers}")

  set(together ${module_sources})
  set(tests_together ${module_tests})
  if(arg_APART)
    list(FILTER together EXCLUDE REGEX "${arg_APART}")
    list(FILTER tests_together EXCLUDE REGEX "${arg_APART}")
    set(apart ${module_sources} ${module_tests})
    list(FILTER apart INCLUDE REGEX "${arg_APART}")
    set_source_files_properties(${apart} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  endif()
  list(JOIN tests_together "\n" tests_together)
  file(WRITE "${PROJECT_BINARY_DIR}/layers/tests-${module}" "${tests_together}\n")
  list(JOIN module_testing "\n" testing_together)
  file(WRITE "${PROJECT_BINARY_DIR}/layers/testing-${module}" "${testing_together}\n")
  list(JOIN together "\n" together)
  if(ZEF_LAYER STREQUAL "app" OR "cli" IN_LIST arg_USES)  # these modules import each other's namespaces, so their names clash
    file(WRITE "${PROJECT_BINARY_DIR}/layers/app-${module}" "${together}\n")
  else()
    file(APPEND "${PROJECT_BINARY_DIR}/layers/${ZEF_LAYER}" "${together}\n")
  endif()

  foreach(part IN ITEMS HOT COLD FUZZED)
    set(${part}_sources "")
    if(arg_${part})
      set(${part}_sources ${module_sources})
      list(FILTER ${part}_sources INCLUDE REGEX "${arg_${part}}")
      list(FILTER module_sources EXCLUDE REGEX "${arg_${part}}")
    endif()
  endforeach()

  set(below ${arg_USES})
  if(ZEF_BUNDLE_OF_${module})
    set(library ${ZEF_BUNDLE_OF_${module}})
    get_target_property(members ${library} ZEF_MEMBERS)
    list(REMOVE_ITEM below ${members})
    target_sources(${library} PRIVATE ${module_sources})
    add_library(zef_${module} INTERFACE)
    target_link_libraries(zef_${module} INTERFACE ${library})
  else()
    set(library zef_${module})
    set(members ${module})
    add_library(${library} STATIC ${module_sources})
    zef_unity(${library})
  endif()
  list(TRANSFORM below PREPEND zef_)
  set_target_properties(zef_${module} PROPERTIES ZEF_LAYER ${ZEF_LAYER} ZEF_DIR "${dir}" ZEF_USES "${arg_USES}"
    ZEF_OPTIMIZE "${arg_OPTIMIZE}" ZEF_LIBRARY ${library})
  target_link_libraries(${library} PUBLIC zef_options ${below} ${arg_LIBRARIES})
  add_dependencies(${library} zef_${module}_edges)
  zef_compile_library(${library} ${module} "${members}")
  zef_module_part(${module} hot speed "${HOT_sources}" "${below};${arg_LIBRARIES}")
  zef_module_part(${module} cold none "${COLD_sources}" "${below};${arg_LIBRARIES}")
  zef_module_part(${module} fuzzed size "${FUZZED_sources}" "${below};${arg_LIBRARIES}" FUZZER)
  if(NOT ZEF_TESTS)
    return()
  endif()

  list(TRANSFORM arg_TEST_USES PREPEND zef_ OUTPUT_VARIABLE test_libraries)
  list(APPEND test_libraries ${arg_TEST_LIBRARIES})
  foreach(other IN LISTS arg_USES arg_TEST_USES)
    list(APPEND test_libraries $<TARGET_NAME_IF_EXISTS:zef_${other}_testing>)
  endforeach()
  if(module_testing)
    add_library(zef_${module}_testing STATIC EXCLUDE_FROM_ALL ${module_testing})
    target_link_libraries(zef_${module}_testing PUBLIC zef_${module} ${test_libraries} GTest::gtest)
    zef_unity(zef_${module}_testing)
    zef_compile_as(zef_${module}_testing ${module} OPTIMIZE size)
    list(APPEND test_libraries zef_${module}_testing)
  endif()

  if(ZEF_FUZZERS)
    zef_module_fuzzers(${module} "${module_fuzzers}" "${test_libraries}")
  endif()
  if(module_tests)
    zef_optimized_objects(first ${module})
    add_library(zef_${module}_test_objects OBJECT EXCLUDE_FROM_ALL ${module_tests})
    target_link_libraries(zef_${module}_test_objects PRIVATE zef_${module} ${test_libraries} GTest::gmock)
    zef_unity(zef_${module}_test_objects)
    zef_compile_as(zef_${module}_test_objects ${module} TEST)
    add_executable(zef_${module}_tests ${first} $<TARGET_OBJECTS:zef_${module}_test_objects>)
    target_link_libraries(zef_${module}_tests PRIVATE zef_${module} ${test_libraries} zef_costly_checks GTest::gmock
      GTest::gtest_main)
    if(NOT ZEF_LAYER STREQUAL "verification")
      add_dependencies(zef_shipped_tests zef_${module}_tests)
    endif()
    gtest_discover_tests(zef_${module}_tests TEST_PREFIX "${module}/" DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 60
      TEST_FILTER "-Addresses.DISABLED_*"  # runs as protocol/typing_errors; any other disabled test is an unexpected skip
      PROPERTIES TIMEOUT ${ZEF_UNIT_TEST_SECONDS_MAX} LABELS "${module}")
  endif()
  if(module_benches)
    add_executable(zef_${module}_bench EXCLUDE_FROM_ALL ${module_benches})
    target_link_libraries(zef_${module}_bench PRIVATE zef_${module} ${test_libraries} benchmark::benchmark_main)
    zef_compile_as(zef_${module}_bench ${module} OPTIMIZE speed)
    add_dependencies(zef_benches zef_${module}_bench)
    set_property(GLOBAL APPEND_STRING PROPERTY ZEF_BENCH_LIST "$<TARGET_FILE:zef_${module}_bench>\n")
  endif()
endfunction()

function(zef_program target)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "NAME;MODULE" "")
  get_target_property(dir zef_${arg_MODULE} ZEF_DIR)
  add_library(${target}_main OBJECT EXCLUDE_FROM_ALL "${dir}/main.cpp")
  target_link_libraries(${target}_main PRIVATE zef_${arg_MODULE})
  zef_compile_as(${target}_main ${arg_MODULE} OPTIMIZE none)
  zef_optimized_objects(first ${arg_MODULE})
  add_executable(${target} ${first} $<TARGET_OBJECTS:${target}_main>)
  target_link_libraries(${target} PRIVATE zef_${arg_MODULE})
  set_target_properties(${target} PROPERTIES OUTPUT_NAME ${arg_NAME} RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
endfunction()

function(zef_module_fuzzers module files libraries)
  foreach(file IN LISTS files)
    get_filename_component(name "${file}" NAME_WE)
    set(target zef_${module}_${name})
    zef_optimized_objects(first ${module})  # before the helpers of tests, which may be unsanitized
    add_executable(${target} EXCLUDE_FROM_ALL ${first} "${file}")
    target_link_libraries(${target} PRIVATE zef_${module} ${libraries} zef_costly_checks)
    zef_compile_as(${target} ${module} FUZZER)
    target_link_options(${target} PRIVATE -fsanitize=fuzzer)
    if(NOT TARGET zef_fuzzers)
      add_custom_target(zef_fuzzers)
    endif()
    add_dependencies(zef_fuzzers ${target})
    set_property(GLOBAL APPEND_STRING PROPERTY ZEF_FUZZER_LIST "$<TARGET_FILE:${target}>\n")
  endforeach()
endfunction()

# Writes the programs that scripts/fuzz and scripts/bench run, one path a line. Call it after the last module.
function(zef_write_program_lists)
  get_property(fuzzers GLOBAL PROPERTY ZEF_FUZZER_LIST)
  get_property(benches GLOBAL PROPERTY ZEF_BENCH_LIST)
  file(GENERATE OUTPUT "${PROJECT_BINARY_DIR}/fuzzers.txt" CONTENT "${fuzzers}")
  file(GENERATE OUTPUT "${PROJECT_BINARY_DIR}/benches.txt" CONTENT "${benches}")
endfunction()
