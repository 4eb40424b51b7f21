# A forger of publications, and an oracle for the audit commands. Neither may include a header of the auditor.

# shape.cpp is compiled again because zef_sim would bring simulated signatures with it.
add_library(zef_forger OBJECT EXCLUDE_FROM_ALL publication.cpp real_run.cpp mutator.cpp forger.cpp oracle.cpp
  committee_run.cpp conspiracy.cpp
  "${PROJECT_SOURCE_DIR}/src/verification/sim/shape.cpp")
target_link_libraries(zef_forger PUBLIC zef_books_testing)
zef_compile_as(zef_forger books OPTIMIZE size)

add_library(zef_forgery_trials OBJECT EXCLUDE_FROM_ALL command.cpp outputs.cpp user.cpp trials.cpp conspiracy_trial.cpp
  main.cpp)
target_link_libraries(zef_forgery_trials PUBLIC zef_cli SQLite::SQLite3)
zef_compile_as(zef_forgery_trials cli)

foreach(target IN ITEMS zef_forger zef_forgery_trials)
  zef_unity(${target})
  get_target_property(files ${target} SOURCES)
  list(FILTER files EXCLUDE REGEX "^/")
  list(TRANSFORM files PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
  list(JOIN files "\n" files)
  file(WRITE "${PROJECT_BINARY_DIR}/layers/${target}" "${files}\n")  # scripts/lint checks them together too
endforeach()

# As in `zef`, the optimised copy of each inline function comes first.
zef_optimized_objects(optimized cli)
add_executable(zef_forgeries ${optimized})
target_link_libraries(zef_forgeries PRIVATE zef_forger zef_forgery_trials)

add_test(NAME e2e/forgeries COMMAND zef_forgeries --count 200)
set_tests_properties(e2e/forgeries PROPERTIES TIMEOUT 900 LABELS e2e)
