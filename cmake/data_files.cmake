# Embeds files in a module's library, as zef::<module>::data_files (base/data_file.h).
#
#   zef_data_files(<module> NAME <pattern>...)       each file under its name
#   zef_data_files(<module> NAME_WE <pattern>...)    under its name without the extension
#   zef_data_trees(<module> [<prefix> <root>]...)    all files below each root, as <prefix>/<relative path>

if(CMAKE_SCRIPT_MODE_FILE)
  string(REPLACE "," ";" FILES "${FILES}")
  string(REPLACE "," ";" NAMES "${NAMES}")
  set(entries "")
  foreach(name file IN ZIP_LISTS NAMES FILES)
    file(READ "${file}" text)
    string(APPEND entries "    DataFile{\"${name}\", R\"data(${text})data\"sv},\n")
  endforeach()
  file(WRITE "${OUT}"
"#include \"base/data_file.h\"

#include <array>

namespace zef::${MODULE} {
namespace {

// A literal's length is known; measuring a long text at compile time exceeds the compiler's step limit.
using namespace std::string_view_literals;

constexpr std::array files{
${entries}};

}  // namespace

extern const DataFiles data_files = files;

}  // namespace zef::${MODULE}
")
  return()
endif()

function(zef_embed module names files)
  set(out "${PROJECT_BINARY_DIR}/generated/${module}_data_files.cpp")
  list(JOIN files "," joined)
  list(JOIN names "," names)
  add_custom_command(OUTPUT "${out}"
    COMMAND "${CMAKE_COMMAND}" "-DMODULE=${module}" "-DFILES=${joined}" "-DNAMES=${names}" "-DOUT=${out}" -P "${CMAKE_CURRENT_FUNCTION_LIST_FILE}"
    DEPENDS ${files} "${CMAKE_CURRENT_FUNCTION_LIST_FILE}"
    COMMENT "Putting data files of ${module} into the program" VERBATIM)
  get_target_property(library zef_${module} ZEF_LIBRARY)
  target_sources(${library} PRIVATE "${out}")
  set_source_files_properties("${out}" PROPERTIES SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()

function(zef_data_files module part)
  file(GLOB files CONFIGURE_DEPENDS ${ARGN})
  set(names "")
  foreach(file IN LISTS files)
    get_filename_component(name "${file}" ${part})
    list(APPEND names "${name}")
  endforeach()
  zef_embed(${module} "${names}" "${files}")
endfunction()

function(zef_data_trees module)
  set(names "")
  set(files "")
  set(trees ${ARGN})
  while(trees)
    list(POP_FRONT trees prefix root)
    file(GLOB_RECURSE found CONFIGURE_DEPENDS RELATIVE "${root}" "${root}/*")
    list(FILTER found INCLUDE REGEX "\\.(html|css|js|txt)$")
    foreach(path IN LISTS found)
      list(APPEND names "${prefix}/${path}")
      list(APPEND files "${root}/${path}")
    endforeach()
  endwhile()
  zef_embed(${module} "${names}" "${files}")
endfunction()
