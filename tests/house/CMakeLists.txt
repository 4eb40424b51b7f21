# Tests of the house: the build refuses what it must refuse.

function(zef_house_test name script)
  add_test(NAME "house/${name}"
    COMMAND "${CMAKE_COMMAND}" "-DSOURCE=${PROJECT_SOURCE_DIR}" "-DSCRATCH=${CMAKE_CURRENT_BINARY_DIR}/${name}"
      "-DCXX=${CMAKE_CXX_COMPILER}" ${ARGN} -P "${CMAKE_CURRENT_SOURCE_DIR}/${script}")
  set_tests_properties("house/${name}" PROPERTIES TIMEOUT 120 LABELS house)
endfunction()

zef_house_test(rejects_upward_include edges_test.cmake -DCASE=upward)
zef_house_test(rejects_upward_include_added_after_configuring edges_test.cmake -DCASE=later)
zef_house_test(rejects_upward_include_in_angle_brackets edges_test.cmake -DCASE=angle)
zef_house_test(rejects_include_relative_to_the_file edges_test.cmake -DCASE=relative)
zef_house_test(rejects_include_that_climbs_out_of_its_room edges_test.cmake -DCASE=climbing)
zef_house_test(rejects_test_helpers_in_the_program edges_test.cmake -DCASE=helpers)
zef_house_test(rejects_room_that_names_a_higher_one edges_test.cmake -DCASE=order)
zef_house_test(accepts_downward_includes edges_test.cmake -DCASE=fine)
zef_house_test(rejects_gcc_12 compiler_test.cmake)
zef_house_test(compiles_together_only_what_cannot_tell batches_test.cmake)
if(TARGET zef_pch)
  zef_house_test(precompiled_headers_are_the_same_in_every_checkout precompiled_test.cmake "-DBUILD=${PROJECT_BINARY_DIR}")
endif()
