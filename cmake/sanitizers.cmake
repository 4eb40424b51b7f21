# Which code gets the sanitizers of ZEF_SANITIZE, and the coverage that guides the fuzzers.
#
# Whatever gets neither is compiled exactly as in the release build, so the compiler cache already has it. With
# ZEF_SANITIZE_ALL=OFF that holds for the modules below and for tests, which would be half of the build.

# Commands, start-up, supervision and auditing, and what is never shipped. `make asan THOROUGH=1` sanitizes them
# too. If one of them has a parser with a fuzzer, name that file under FUZZED in src/CMakeLists.txt.
set(ZEF_UNSANITIZED_MODULES controller audit logs metrics terminal wallet_app daemon inspection localnet setup
  demo drills cli measurements model sim)
# Much of their code is templates, which only their tests instantiate. A test of `net` also uses up all descriptors, and
# must let UBSan inspect some classes before that.
set(ZEF_MODULES_WITH_SANITIZED_TESTS base codec net)
# ThreadSanitizer must see every synchronisation, also in tests. Of what its tests link, these two start no threads.
if(ZEF_SANITIZE STREQUAL "thread")
  set(ZEF_UNSANITIZED_MODULES codec crypto)
  set(ZEF_MODULES_WITH_SANITIZED_TESTS base files net http store)
endif()

set(ZEF_SANITIZER_FLAGS "-fsanitize=${ZEF_SANITIZE}" -fno-sanitize-recover=all)
set(ZEF_COVERAGE_FLAGS "")
file(RELATIVE_PATH lists "${CMAKE_BINARY_DIR}" "${CMAKE_CURRENT_LIST_DIR}")  # relative, for the compiler cache
if(ZEF_SANITIZE)
  add_link_options("-fsanitize=${ZEF_SANITIZE}")
endif()
if(ZEF_SANITIZE MATCHES "address")
  list(APPEND ZEF_SANITIZER_FLAGS -D_GLIBCXX_ASSERTIONS -fsanitize-address-outline-instrumentation
    "-fsanitize-ignorelist=${lists}/sanitizer_ignore.txt")
endif()
if(ZEF_FUZZERS)
  set(ZEF_COVERAGE_FLAGS -fsanitize=fuzzer-no-link "-fsanitize-coverage-ignorelist=${lists}/coverage_ignore.txt")
endif()

# Whether a target of the module is sanitized: its shipped code, a fuzzer, or otherwise a test or a helper of tests.
function(zef_is_sanitized result module shipped fuzzer)
  if(ZEF_SANITIZE AND (ZEF_SANITIZE_ALL OR fuzzer OR module IN_LIST ZEF_MODULES_WITH_SANITIZED_TESTS
      OR (shipped AND NOT module IN_LIST ZEF_UNSANITIZED_MODULES)))
    set(${result} TRUE PARENT_SCOPE)
  else()
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()
