# Sourced by .ci/run: the record of which stages have passed with which inputs. It is a file per pass in
# ~/.cache/zef-stages, which all checkouts of a user share.
#
# The inputs of a stage are the files of the checkout that git does not ignore, the versions of the compiler and the
# libraries, and the CPU's features. Markdown files and images count only for the stages that read the manual.
# shellcheck disable=SC2154  # .ci/stages lists those

record=${XDG_CACHE_HOME:-$HOME/.cache}/zef-stages

# Describes the files that match these git pathspecs: their names, their bytes, and which of them are executable.
describe_files() {
  git ls-files -z --cached --others --exclude-standard -- "$@" | LC_ALL=C sort -zu |
    xargs -0 -r sh -c 'stat -c "%A %n" -- "$@" | cut -c4,11-; sha256sum -- "$@"' sh
}

describe_machine() {
  xargs dpkg-query --show clang-19 libstdc++6 <scripts/libraries.txt
  sed -n '/^\(flags\|Features\)/{p;q}' /proc/cpuinfo
}

# Hashes the present inputs, for entry_of. Outside a git checkout nothing is recorded.
hash_inputs() {
  code_hash='' manual_hash=''
  [[ $(git rev-parse --show-toplevel) -ef . ]] || return 0
  code_hash=$({ describe_files . ':!*.md' ':!docs/images'; describe_machine; } | sha256sum)
  manual_hash=$(describe_files '*.md' docs/images | sha256sum)
} 2>/dev/null

# Sets `entry` to the file that records a pass of this stage with the hashed inputs, or to nothing.
entry_of() {
  entry=${code_hash:+$record/$1-${code_hash:0:24}}
  [[ -z $entry || " ${stages_that_read_the_manual[*]} " != *" $1 "* ]] || entry+=-${manual_hash:0:24}
}
