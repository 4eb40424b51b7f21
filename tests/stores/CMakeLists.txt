# The object stores' providers against real servers: Ceph's S3 gateway (two of them on one cluster) and Azurite. The script
# starts them (scripts/object-stores), runs the suite of all stores and the tests of this folder against them, rounds of
# crashes and drills of whole validators on them, and stops them; it fails when they cannot be started.

add_executable(zef_real_store_tests real_stores_test.cpp)
target_link_libraries(zef_real_store_tests PRIVATE zef_store zef_store_testing zef_net
  GTest::gmock GTest::gtest_main)
zef_compile_as(zef_real_store_tests store TEST)

add_test(NAME stores COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/run" "$<TARGET_FILE:zef_store_tests>"
  "$<TARGET_FILE:zef_real_store_tests>" "$<TARGET_FILE:zef_crash_rounds>" "$<TARGET_FILE:zef>")
# Ceph counts as a test of its own: a network's start on it takes as much longer as Ceph gets less CPU time.
set_tests_properties(stores PROPERTIES TIMEOUT 1200 LABELS "stores;long" COST 1000 PROCESSORS 2
  ENVIRONMENT "ZEF_SOURCE=${PROJECT_SOURCE_DIR}")
if(ZEF_SANITIZE)  # these builds have no zef_crash_rounds
  set_property(TEST stores APPEND PROPERTY ENVIRONMENT ROUNDS=0)
endif()
