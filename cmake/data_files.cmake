# Embeds files in a module's library, as <module>/data_files.h declares them.
#
#   zef_data_files(<module> NAME <pattern>...)       each file under its name
#   zef_data_files(<module> NAME_WE <pattern>...)    under its name without the extension

if(CMAKE_SCRIPT_MODE_FILE)
  string(REPLACE "," ";" FILES "${FILES}")
  set(entries "")
  foreach(file IN LISTS FILES)
    get_filename_component(name "${file}" ${PART})
    file(READ "${file}" text)
    string(APPEND entries "    DataFile{\"${name}\", R\"data(${text})data\"},\n")
  endforeach()
  file(WRITE "${OUT}"
"#include \"${MODULE}/data_files.h\"

#include <array>

namespace zef::${MODULE} {
namespace {

constexpr std::array files{
${entries}};

}  // namespace

const std::span<const DataFile> data_files = files;

}  // namespace zef::${MODULE}
")
  return()
endif()

function(zef_data_files module part)
  file(GLOB files CONFIGURE_DEPENDS ${ARGN})
  set(out "${PROJECT_BINARY_DIR}/generated/${module}_data_files.cpp")
  list(JOIN files "," joined)
  add_custom_command(OUTPUT "${out}"
    COMMAND "${CMAKE_COMMAND}" "-DMODULE=${module}" "-DFILES=${joined}" "-DPART=${part}" "-DOUT=${out}" -P "${CMAKE_CURRENT_FUNCTION_LIST_FILE}"
    DEPENDS ${files} "${CMAKE_CURRENT_FUNCTION_LIST_FILE}"
    COMMENT "Putting data files of ${module} into the program" VERBATIM)
  target_sources(zef_${module} PRIVATE "${out}")
  set_source_files_properties("${out}" PROPERTIES SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()
