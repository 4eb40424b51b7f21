# What `make install` puts where, and the Debian packages of `make package`:
#
#   zef         the program, the manual page, completion for shells, systemd units, and what it is made of (SPDX)
#   libzef-dev  the modules of `development` as libraries, for find_package(zef) (docs/integrate/cpp.md)

set(development base files codec crypto protocol net http sqlite client wallet)

# ---- the program

install(TARGETS zef RUNTIME COMPONENT program)
install(FILES "${PROJECT_SOURCE_DIR}/LICENSE" DESTINATION "${CMAKE_INSTALL_DOCDIR}" RENAME copyright COMPONENT program)
install(FILES "${PROJECT_SOURCE_DIR}/deploy/systemd/zef.env" DESTINATION "${CMAKE_INSTALL_DATADIR}/zef" COMPONENT program)
# What the program says of itself, and units that name it where it stands.
install(CODE "
  set(zef \"$<TARGET_FILE:zef>\")
  set(made \"${PROJECT_BINARY_DIR}/install\")
  set(units \"${PROJECT_SOURCE_DIR}/deploy/systemd\")
  set(dependencies \"${CMAKE_CURRENT_LIST_DIR}/dependencies.cmake\")
  set(build \"${PROJECT_BINARY_DIR}\")
  set(ninja \"${CMAKE_MAKE_PROGRAM}\")
  set(documents \"${CMAKE_INSTALL_DOCDIR}\")" COMPONENT program)
install(CODE [[
  function(print_to file)
    get_filename_component(folder "${made}/${file}" DIRECTORY)
    file(MAKE_DIRECTORY "${folder}")
    execute_process(COMMAND "${zef}" ${ARGN} OUTPUT_FILE "${made}/${file}" COMMAND_ERROR_IS_FATAL ANY)
    get_filename_component(folder "${file}" DIRECTORY)
    file(INSTALL "${made}/${file}" DESTINATION "${CMAKE_INSTALL_PREFIX}/${folder}")
  endfunction()
  print_to(share/man/man1/zef.1 manual)
  print_to(share/bash-completion/completions/zef completion bash)
  print_to(share/zsh/site-functions/_zef completion zsh)
  print_to(share/fish/vendor_completions.d/zef.fish completion fish)
  file(GLOB names RELATIVE "${units}" "${units}/*.service")
  foreach(name IN LISTS names)
    file(READ "${units}/${name}" unit)
    string(REPLACE "/usr/local/bin/zef" "${CMAKE_INSTALL_PREFIX}/bin/zef" unit "${unit}")
    file(WRITE "${made}/${name}" "${unit}")
    file(INSTALL "${made}/${name}" DESTINATION "${CMAKE_INSTALL_PREFIX}/lib/systemd/system")
  endforeach()
  # Versions are dpkg's: elsewhere there is no list.
  find_program(dpkg_query dpkg-query)
  if(dpkg_query)
    execute_process(COMMAND "${CMAKE_COMMAND}" "-DPROGRAM=${zef}" "-DBUILD=${build}" "-DNINJA=${ninja}"
      "-DOUT=${made}/zef.spdx.json" -P "${dependencies}" COMMAND_ERROR_IS_FATAL ANY)
    file(INSTALL "${made}/zef.spdx.json" DESTINATION "${CMAKE_INSTALL_PREFIX}/${documents}")
  endif()
]] COMPONENT program)

# ---- libraries for programs in C++

set(installed "")
foreach(module IN LISTS development)
  list(APPEND installed zef_${module})
  set_target_properties(zef_${module} PROPERTIES EXPORT_NAME ${module})
  add_library(zef::${module} ALIAS zef_${module})
endforeach()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${CMAKE_CURRENT_LIST_DIR}/installed_headers.txt")
file(STRINGS "${CMAKE_CURRENT_LIST_DIR}/installed_headers.txt" headers REGEX "^[^#]")
foreach(header IN LISTS headers)
  string(REGEX MATCH "^[^/]*" module "${header}")
  file(GLOB path "${PROJECT_SOURCE_DIR}/src/*/${header}")
  if(NOT module IN_LIST development OR NOT path)
    message(FATAL_ERROR "cmake/installed_headers.txt lists '${header}', which is not a header of an installed module")
  endif()
  get_filename_component(directory "${header}" DIRECTORY)
  install(FILES "${path}" DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}/zef/${directory}" COMPONENT development)
endforeach()
install(TARGETS zef_options ${installed} EXPORT zef ARCHIVE COMPONENT development)
install(EXPORT zef NAMESPACE zef:: DESTINATION "${CMAKE_INSTALL_LIBDIR}/cmake/zef" COMPONENT development)
include(CMakePackageConfigHelpers)
write_basic_package_version_file("${PROJECT_BINARY_DIR}/zef-config-version.cmake" COMPATIBILITY SameMajorVersion)
install(FILES "${CMAKE_CURRENT_LIST_DIR}/zef-config.cmake" "${PROJECT_BINARY_DIR}/zef-config-version.cmake"
  DESTINATION "${CMAKE_INSTALL_LIBDIR}/cmake/zef" COMPONENT development)

# ---- Debian packages

if(NOT PROJECT_IS_TOP_LEVEL)  # CPack's settings are global
  return()
endif()
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_PACKAGE_DIRECTORY "${PROJECT_BINARY_DIR}/packages")
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL program development)
set(CPACK_COMPONENTS_GROUPING IGNORE)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_MAINTAINER "The zef project")
set(CPACK_DEBIAN_PACKAGE_PRIORITY optional)

set(CPACK_DEBIAN_PROGRAM_PACKAGE_NAME zef)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_DEPENDS adduser)
set(CPACK_COMPONENT_PROGRAM_DESCRIPTION "Zefchain validator and wallet
 One program for validators that grow and shrink with their load, for wallets,
 and for networks to try out.")
set(CPACK_DEBIAN_PROGRAM_PACKAGE_CONTROL_EXTRA
  "${PROJECT_SOURCE_DIR}/deploy/debian/postinst" "${PROJECT_SOURCE_DIR}/deploy/debian/prerm")

set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_NAME libzef-dev)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS
  "libboost1.81-dev, libssl-dev, libcurl4-openssl-dev, libsodium-dev, libfmt-dev, libutf8proc-dev, nlohmann-json3-dev, libsqlite3-dev, pkg-config")
set(CPACK_COMPONENT_DEVELOPMENT_DESCRIPTION "Zefchain client and wallet for programs in C++
 Static libraries, headers, and what find_package(zef) reads.")
include(CPack)
