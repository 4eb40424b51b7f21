# Sourced by .ci/run: the record of which stages have passed with which inputs. A pass is a file STAGE-HASH in
# ~/.cache/zef-stages, which all checkouts of a user share.
#
# The inputs of a stage are the files of the checkout that git does not ignore, the versions of the compiler and the
# libraries, and the CPU's features. Markdown files and images count only for the stages that read the manual.
# shellcheck disable=SC2034,SC2154  # .ci/stages lists those

record=${XDG_CACHE_HOME:-$HOME/.cache}/zef-stages
began=build/ci-began  # an empty file, of which only the date counts
declare -A hash_in_run

# Sets `reads` to what the stage reads: "code", or "all" if it also reads the manual.
choose_inputs() { [[ " ${stages_that_read_the_manual[*]} " == *" $1 "* ]] && reads=all || reads=code; }

# files_of code|all: prints their names, each followed by a NUL.
files_of() {
  local file excluded=()
  [[ $1 == all ]] || excluded=(':!*.md' ':!docs/images')
  git ls-files -z --cached --others --exclude-per-directory=.gitignore -- . "${excluded[@]}" | LC_ALL=C sort -zu |
    while IFS= read -r -d '' file; do [[ ! -f $file ]] || printf '%s\0' "$file"; done
}

# hash_of code|all: prints the hash of the inputs, or nothing if they cannot be read, as outside a git checkout.
hash_of() {
  local hash
  [[ $(git rev-parse --show-toplevel) -ef . ]] || return 0
  hash=$({
    xargs dpkg-query --show clang-19 libstdc++6 <scripts/libraries.txt
    sed -n '/^\(flags\|Features\)/{p;q}' /proc/cpuinfo
    # The fourth character of the mode tells whether a file is executable.
    files_of "$1" | xargs -0 sh -c 'stat -c "%A %n" -- "$@" | cut -c4,11-; sha256sum -- "$@"' sh
  } | sha256sum) && echo "${hash:0:32}"
} 2>/dev/null

# was_edited code|all: whether an input has been written since a run last began, even if it was then changed back.
# shellcheck disable=SC2016
was_edited() { [[ -n $(files_of "$1" | xargs -0 sh -c 'find "$@" -cnewer "$0"' "$began" 2>&1) ]]; } 2>/dev/null

# The record goes by content, but ninja goes by dates. It overlooks a file that was saved during its compilation, or
# replaced by an older one. After any edit, everything is therefore built again, mostly from the compiler cache.
forget_builds() { rm -f build/*/{.ninja_log,build.ninja}; }

begin_record() {
  ! was_edited code || forget_builds
  touch "$began"
}

# The passes of this run count only for the inputs as they are now.
fix_inputs() {
  hash_in_run=([code]=$(hash_of code) [all]=$(hash_of all))
  grep -qsx "${hash_in_run[code]}" build/ci-hash || forget_builds  # moving a directory changes no file's date
  echo "${hash_in_run[code]}" >build/ci-hash
}

forget_pass() {
  local reads
  choose_inputs "$1"
  rm -f "$record/$1-${hash_in_run[$reads]:-}"
}

# Records nothing after an edit, which the stage, its builds or the list of stages may have missed.
record_pass() {
  local reads hash
  choose_inputs "$1"
  hash=${hash_in_run[$reads]:-}
  if [[ -n $hash && $hash == "$(hash_of "$reads")" ]] && ! was_edited "$reads"; then
    mkdir -p "$record" && date -u '+%F %R UTC' >"$record/$1-$hash"
  fi
}
