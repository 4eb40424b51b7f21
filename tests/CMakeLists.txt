# Tests that are not beside the code: of the build (build/), and of whole programs and networks. Every directory with a
# CMakeLists.txt is added.

# The registered Python scripts with their arguments, for build/registered_tests.py.
set(ZEF_SCRIPT_TESTS "${CMAKE_CURRENT_BINARY_DIR}/script_tests.txt")
file(WRITE "${ZEF_SCRIPT_TESTS}" "")

# A test that runs a script (bash or python3, standard library only) against the program of this build:
#
#   zef_script_test(<name> <script> [ARGUMENTS ...] [LABELS ...] [TIMEOUT seconds] [ENVIRONMENT VAR=value ...] [SERIAL])
#
# The script is named relative to the calling CMakeLists.txt, runs in its own folder of the build directory, finds the
# program in $ZEF and the project in $ZEF_SOURCE, and fails with a status other than 0. SERIAL: alone, for scripts that
# measure how long clients wait.
function(zef_script_test name script)
  cmake_parse_arguments(PARSE_ARGV 2 arg "SERIAL" "TIMEOUT" "ARGUMENTS;LABELS;ENVIRONMENT")
  if(NOT TARGET zef)
    message(FATAL_ERROR "test ${name} needs the program zef (src/app/cli/main.cpp)")
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 120)
  endif()
  set(path "${CMAKE_CURRENT_SOURCE_DIR}/${script}")
  if(script MATCHES "\\.py$")
    set(interpreter python3 -B)
    file(RELATIVE_PATH command "${PROJECT_SOURCE_DIR}/tests" "${path}")
    string(JOIN " " command "${command}" ${arg_ARGUMENTS})
    file(APPEND "${ZEF_SCRIPT_TESTS}" "${command}\n")
    file(STRINGS "${path}" uses_unittest REGEX "unittest\\.main\\(")
    if(uses_unittest)
      list(PREPEND arg_ARGUMENTS --verbose)  # prints the reason for each skip, which scripts/check-skips reads
    endif()
  else()
    set(interpreter bash)
  endif()
  string(MAKE_C_IDENTIFIER "${name}" folder)
  set(folder "${CMAKE_CURRENT_BINARY_DIR}/${folder}")
  file(MAKE_DIRECTORY "${folder}")
  add_test(NAME "${name}" COMMAND ${interpreter} "${path}" ${arg_ARGUMENTS} WORKING_DIRECTORY "${folder}")
  set_tests_properties("${name}" PROPERTIES
    TIMEOUT ${arg_TIMEOUT}
    LABELS "${arg_LABELS}"
    RUN_SERIAL ${arg_SERIAL}
    ENVIRONMENT "ZEF=$<TARGET_FILE:zef>;ZEF_SOURCE=${PROJECT_SOURCE_DIR};${arg_ENVIRONMENT}")
endfunction()

# A unit test that is too slow for `make test`. The prefix DISABLED_ keeps it out of its module's ordinary run.
add_test(NAME protocol/typing_errors
  COMMAND zef_protocol_tests --gtest_also_run_disabled_tests --gtest_filter=Addresses.DISABLED_*)
set_tests_properties(protocol/typing_errors PROPERTIES
  TIMEOUT 600 LABELS "protocol;long" PASS_REGULAR_EXPRESSION "PASSED  . 1 test")

file(GLOB folders CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt")
foreach(file IN LISTS folders)
  get_filename_component(folder "${file}" DIRECTORY)
  add_subdirectory("${folder}")
endforeach()
