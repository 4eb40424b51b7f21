# Sourced by the scripts that run clang or clang-tidy:  with_compiler_malloc COMMAND...
# With jemalloc and huge pages, large units compile about an eighth faster. The output is the same.

with_compiler_malloc() {
  local library
  library=/usr/lib/$(uname -m)-linux-gnu/libjemalloc.so.2
  if [[ -e $library ]]; then
    LD_PRELOAD=$library MALLOC_CONF=thp:always,metadata_thp:always "$@"
  else
    "$@"
  fi
}
