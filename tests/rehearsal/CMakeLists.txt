# The rehearsal itself runs in `make rehearsal`.
zef_script_test(rehearsal/verdict verdict_test.py LABELS e2e ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e")

add_executable(zef_used_accounts used_accounts.cpp)
target_link_libraries(zef_used_accounts PRIVATE zef_demo zef_migration)
zef_compile_as(zef_used_accounts demo)
