# The headers that CMake generates for precompilation name no absolute path of the checkout. The compiler cache hashes their
# text, so such a path would make every other checkout compile all that uses the header again.

file(GLOB headers "${BUILD}/src/CMakeFiles/*_pch.dir/cmake_pch.hxx")
if(NOT headers)
  message(FATAL_ERROR "no precompiled headers in ${BUILD}")
endif()
foreach(header IN LISTS headers)
  file(READ "${header}" text)
  string(FIND "${text}" "${SOURCE}/" position)
  if(NOT position EQUAL -1)
    message(FATAL_ERROR "${header} names the checkout, ${SOURCE}: name the header relative to an include directory")
  endif()
endforeach()
