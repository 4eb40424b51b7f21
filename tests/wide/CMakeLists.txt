# The benchmark itself runs in `make bench-wide`. These tests keep its rows working, and judge no time.
set(support "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e")
zef_script_test(wide/table table_test.py LABELS e2e)
zef_script_test(wide/some_rows bench.py ARGUMENTS --smoke "^cli:.transfer$|shop:.payment|gateway:.history|sdk:.operations"
  LABELS e2e ENVIRONMENT "${support}")
zef_script_test(wide/all_rows bench.py ARGUMENTS --smoke LABELS e2e long TIMEOUT 600 ENVIRONMENT "${support}")
