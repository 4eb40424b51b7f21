# Which version the program is (src/app/daemon/version.h): that of the project, and the commit that it is built from.
#
#   zef_version(<module>)    gives it a source that says so, written anew when that has changed since the last build

if(CMAKE_SCRIPT_MODE_FILE)
  # Nothing of it is known in a folder without git's files.
  execute_process(COMMAND git -C "${SOURCE}" log -1 --format=%h,%cs --abbrev=12
    OUTPUT_VARIABLE commit ERROR_QUIET OUTPUT_STRIP_TRAILING_WHITESPACE RESULT_VARIABLE failed)
  execute_process(COMMAND git -C "${SOURCE}" rev-parse --show-toplevel
    OUTPUT_VARIABLE top ERROR_QUIET OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(failed OR NOT top STREQUAL SOURCE)
    set(commit ",")
  endif()
  string(REPLACE "," "\", \"" commit "${commit}")
  file(CONFIGURE OUTPUT "${FILE}" @ONLY CONTENT
"#include \"daemon/version.h\"

namespace zef::daemon {

const Version version{\"${NUMBER}\", \"${commit}\"};

}  // namespace zef::daemon
")
  return()
endif()

function(zef_version module)
  set(file "${PROJECT_BINARY_DIR}/generated/version.cpp")
  add_custom_target(zef_version_file BYPRODUCTS "${file}"
    COMMAND "${CMAKE_COMMAND}" "-DSOURCE=${PROJECT_SOURCE_DIR}" "-DNUMBER=${PROJECT_VERSION}" "-DFILE=${file}"
      -P "${CMAKE_CURRENT_FUNCTION_LIST_FILE}"
    COMMENT "Looking which commit this is" VERBATIM)
  get_target_property(library zef_${module} ZEF_LIBRARY)
  target_sources(${library} PRIVATE "${file}")
  set_source_files_properties("${file}" PROPERTIES SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()
