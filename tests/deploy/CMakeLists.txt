# What needs no tool from conda-forge. `make kubernetes` tests the chart, `make hosted` the providers' files.
if(TARGET zef)
  zef_script_test(deploy/units units.py LABELS deploy ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e")
endif()
