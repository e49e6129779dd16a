#!/usr/bin/env bash
# Coverage-guided fuzzing of one harness with clang's libFuzzer.
#
#   fuzz.sh TARGET [SECONDS]     TARGET: avro for test/fuzz/fuzz_avro.c
#
# New inputs go to build-fuzz/TARGET, findings to build-fuzz/TARGET-crash-*.
set -euo pipefail
cd "$(dirname "$0")/../.."
target=${1:?name a harness, e.g. avro}
seconds=${2:-60}

test/support/deps.sh clang-22 libclang-rt-22-dev
make -s -j"$(nproc)" BUILD=build-fuzz CC=clang-22 LAKE_ASSERTIONS=1 \
	CFLAGS_EXTRA="-fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=undefined" \
	FUZZ_DRIVER=-fsanitize=fuzzer "build-fuzz/fuzz/fuzz_$target"
mkdir -p "build-fuzz/$target"
exec "build-fuzz/fuzz/fuzz_$target" -max_total_time="$seconds" -timeout=20 \
	-rss_limit_mb=3000 -max_len=65536 -print_final_stats=1 \
	-artifact_prefix="build-fuzz/$target-" "build-fuzz/$target" \
	"test/fuzz/corpus/$target"
