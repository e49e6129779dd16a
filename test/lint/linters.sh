#!/usr/bin/env bash
# Runs clang-tidy, ruff, ShellCheck and Perl::Critic on every source file and script that
# test/lint/exempt does not list.  "make lint-new" calls this with the compiler's flags.
#
#   CORE_FLAGS=... SERVER_FLAGS=... linters.sh [FILE ...]
set -euo pipefail
cd "$(dirname "$0")/../.."
. test/support/shell.sh

RUFF=$CACHE_HOME/lakefdw-ruff

# Prints the paths of the files that are not exempt.  Sample data is left out, but not its scripts.
new_files()
{
	comm -23 \
		<(find .ci doc sql src test -type f -not -path 'test/data/lake/*' \
			-not -path 'test/fuzz/corpus/*' | sort) \
		<(awk '!/^#/ { sub(":", "/", $1); for (i = 2; i <= NF; i++) print $1 $i }' \
			test/lint/exempt | sort)
}

# language_of FILE: prints c, python, shell, perl or nothing.
language_of()
{
	case ${1##*/} in
		*.[ch]) echo c ;;
		*.py) echo python ;;
		*.sh) echo shell ;;
		*.p[lm]) echo perl ;;
		*.*) ;;
		*) sed -nE '1 { s/^#!.*(python|perl).*/\1/p; s/^#!.*sh\b.*/shell/p; q }' "$1" ;;
	esac
}

# tidy FILE: checks a C file by itself.  A header of the server's side relies on postgres.h.
tidy()
{
	local flags

	if [[ $1 == src/pg/* ]] || grep -q '^#include "postgres.h"' "$1"; then
		read -ra flags <<<"$SERVER_FLAGS -include postgres.h"
	else
		read -ra flags <<<"$CORE_FLAGS"
	fi
	clang-tidy-22 --quiet --config-file=test/lint/clang-tidy.yml "$1" -- -x c "${flags[@]}"
}
export -f tidy

# lint LANGUAGE: checks the files whose paths it reads.
lint()
{
	case $1 in
		c) xargs -r -n 1 -P "$(nproc)" bash -c 'tidy "$@"' - ;;
		python) xargs -r "$RUFF/bin/ruff" check --quiet --no-cache --config test/lint/ruff.toml ;;
		shell) xargs -r shellcheck --shell=bash --external-sources --source-path=.:SCRIPTDIR ;;
		perl) xargs -r perlcritic --quiet --profile test/lint/perlcriticrc ;;
	esac
}

python_environment "$RUFF" ruff==0.17.9

declare -A files=([c]='' [python]='' [shell]='' [perl]='')
while read -r file; do
	language=$(language_of "$file")
	[ -z "$language" ] || files[$language]+=" $file"
done < <(if [ $# -gt 0 ]; then printf '%s\n' "$@"; else new_files; fi)

failed=0
for language in "${!files[@]}"; do
	if ! lint "$language" <<<"${files[$language]}"; then
		echo "FAIL: the linter for $language has findings"
		failed=$((failed + 1))
	fi
done
echo "$((${#files[@]} - failed)) passed, $failed failed"
[ $failed = 0 ]
