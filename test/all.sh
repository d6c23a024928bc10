#!/bin/sh
# Runs the parts of make test-all against bin/gemello, and prints the time of each part.
#
# A part that fails does not hide what the other parts find. The tests append their failures to
# FAILURES_FILE, which is printed last, because CI systems often show only the end of the output.
set -eu
cd "$(dirname "$0")/.."
root=$PWD
. test/lib.sh

keep_files_in_memory
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM
export FAILURES_FILE="$dir/failures"
: >"$FAILURES_FILE"

part() { # TARGET
	began=$(date +%s) verdict=ok
	"${MAKE:-make}" --no-print-directory --old-file=build "$1" || verdict=FAIL
	echo "$verdict $1: $(($(date +%s) - began)) s" | tee -a "$dir/times"
}

part test-go
if [ "$(uname)" = Linux ]; then
	# These two parts mostly wait, and on Linux each has its own loopback addresses. A pipeline runs
	# both sides at once, and unlike a background job it ends on Ctrl-C.
	part test-docs >"$dir/output" 2>&1 | part test-sdk
	cat "$dir/output"
else
	part test-docs
	part test-sdk
fi
part test-console

head -n 200 "$FAILURES_FILE"
cat "$dir/times"
[ "$(grep -c '^ok ' "$dir/times")" = 4 ]
