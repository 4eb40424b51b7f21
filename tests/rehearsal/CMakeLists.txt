# The rehearsal itself runs in `make rehearsal`.
zef_script_test(rehearsal/verdict verdict_test.py LABELS e2e ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e")
