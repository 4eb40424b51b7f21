#!/usr/bin/env bash
# The compiler launcher of precompiled headers:  precompile.sh <project directory> <compiler> <arguments>
#
# Compiles x.pch, and writes x.pch.sum: a hash of the compiler, its arguments and all files read, without the paths of the
# project and the build. The header itself names those paths, so only the sum lets ccache (CCACHE_PCH_EXTSUM) reuse what
# was compiled with it in another checkout or build directory.
#
# If the release build beside this one has the header with the same sum, that header is copied instead.
set -euo pipefail

project=$1
shift
command=("$@")
output='' dependencies='' previous=''
for argument in "$@"; do
  case $previous in
    -o) output=$argument ;;
    -MF) dependencies=$argument ;;
  esac
  previous=$argument
done
[[ $output == *.pch ]] || exec "$@"

# sum_of FILE...
sum_of() {
  local made_of
  made_of=$("${command[0]}" --version && printf '%s\n' "${command[@]}" && sha256sum -- "$@") || return
  made_of=${made_of//"$PWD"/build}  # compilers run in the build directory
  sha256sum <<<"${made_of//"$project"/project}"
}

copy_from_release() {
  local release=${PWD%/*}/release theirs ours sum
  [[ $release != "$PWD" && -e $release/$output.sum ]] && mapfile -t theirs <"$release/$output.files" || return
  ours=("${theirs[@]/#"$release"\//$PWD/}")
  # The sum is compared after copying too, in case the release build has replaced the header meanwhile.
  sum=$(sum_of "${ours[@]}") && [[ $sum == "$(<"$release/$output.sum")" ]] && cp "$release/$output" "$output" &&
    [[ $sum == "$(<"$release/$output.sum")" ]] || return
  # The copy refers to generated files of the release build, so it is remade if they are deleted.
  echo "$output: ${ours[*]} ${theirs[*]}" >"$dependencies"
  echo "$sum" >"$output.sum"
}

rm -f "$output.sum"
copy_from_release 2>/dev/null && exit
touch "$output.begun"
"$@"

# Make's syntax: "x.pch: a.h b.h", where a continued line ends in a backslash.
read -r -d '' -a files < <(sed -e '1s/^[^:]*://' -e 's/\\$//' "$dependencies") || true
# What was edited meanwhile may not be what was read. Without a sum, ccache takes the bytes of the header itself.
changed=$(find -L "${files[@]}" -newer "$output.begun")
[[ -z $changed ]] || exit 0
printf '%s\n' "${files[@]}" >"$output.files"
sum=$(sum_of "${files[@]}")
echo "$sum" >"$output.sum"
