# Tests of the build: it refuses what it must refuse, and produces what it promises.

function(zef_build_test name script)
  add_test(NAME "build/${name}"
    COMMAND "${CMAKE_COMMAND}" "-DSOURCE=${PROJECT_SOURCE_DIR}" "-DSCRATCH=${CMAKE_CURRENT_BINARY_DIR}/${name}"
      "-DCXX=${CMAKE_CXX_COMPILER}" ${ARGN} -P "${CMAKE_CURRENT_SOURCE_DIR}/${script}")
  set_tests_properties("build/${name}" PROPERTIES TIMEOUT 120 LABELS build)
endfunction()

zef_build_test(rejects_upward_include edges_test.cmake -DCASE=upward)
zef_build_test(rejects_upward_include_added_after_configuring edges_test.cmake -DCASE=later)
zef_build_test(rejects_upward_include_in_angle_brackets edges_test.cmake -DCASE=angle)
zef_build_test(rejects_include_relative_to_the_file edges_test.cmake -DCASE=relative)
zef_build_test(rejects_include_that_climbs_out_of_its_module edges_test.cmake -DCASE=climbing)
zef_build_test(rejects_test_helpers_in_the_program edges_test.cmake -DCASE=helpers)
zef_build_test(rejects_module_that_names_a_higher_one edges_test.cmake -DCASE=order)
zef_build_test(accepts_downward_includes edges_test.cmake -DCASE=fine)
zef_build_test(rejects_include_between_unrelated_parts edges_test.cmake -DCASE=part_sideways)
zef_build_test(rejects_include_between_parts_added_after_configuring edges_test.cmake -DCASE=part_later)
zef_build_test(rejects_part_that_includes_the_top_level edges_test.cmake -DCASE=part_top)
zef_build_test(rejects_top_level_header_that_includes_what_its_part_may_not edges_test.cmake -DCASE=part_header)
zef_build_test(rejects_undeclared_part edges_test.cmake -DCASE=part_undeclared)
zef_build_test(rejects_part_that_names_a_later_one edges_test.cmake -DCASE=part_order)
zef_build_test(accepts_declared_includes_between_parts_and_any_in_tests edges_test.cmake -DCASE=part_fine)
zef_build_test(rejects_gcc_12 compiler_test.cmake)
if(ZEF_PCH)
  zef_build_test(precompiled_headers_are_the_same_in_every_checkout precompiled_test.cmake "-DBUILD=${PROJECT_BINARY_DIR}")
endif()
zef_script_test(build/architecture_page_has_the_module_graph ../../scripts/graph
  ARGUMENTS --check "${PROJECT_BINARY_DIR}/modules.mmd" LABELS build)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT ZEF_SANITIZE AND LLD)
  zef_script_test(build/hot_paths_keep_their_optimized_inline_functions inline_copies.py ARGUMENTS "${PROJECT_BINARY_DIR}" LABELS build)
endif()
zef_script_test(build/everything_carries_one_version ../../scripts/version ARGUMENTS --check LABELS build)
zef_script_test(build/installed_headers_are_the_supported_ones installed_headers.py LABELS build)
zef_script_test(build/ci_reports_skips_and_caches_only_equal_inputs ci_scripts.py LABELS build)
if(NOT ZEF_SANITIZE)  # those builds leave out e2e/package
  zef_script_test(build/fetch_content/Plan fetch_content.py ARGUMENTS Plan LABELS build)
  zef_script_test(build/fetch_content/Build fetch_content.py ARGUMENTS Build LABELS build long TIMEOUT 1800)
  zef_script_test(build/every_python_test_is_registered registered_tests.py LABELS build
    ENVIRONMENT "ZEF_SCRIPT_TESTS=${ZEF_SCRIPT_TESTS}")
endif()
