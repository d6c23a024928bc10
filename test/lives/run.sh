#!/bin/sh
# Runs the simulator for make lives. Without SEEDS, FRESH or STORY, it plays the fixed seeds and all saved
# stories. docs/internals/simulator.md explains the variables.
set -eu
cd "$(dirname "$0")/../.."
root=$PWD
. test/lib.sh

case ${FRESH:-}${SHRINK:-}${NODES:-} in
*[!0-9]*)
	echo "make lives: FRESH, SHRINK and NODES must be whole numbers" >&2
	exit 2
	;;
esac

mkdir -p bin/lives
simulator=$root/bin/lives/lives.test

# With the flags of make build, only the simulator itself needs to be compiled.
CGO_ENABLED=0 "${GO:-go}" test -c -trimpath -vet=off -tags lives -ldflags '-w -checklinkname=0' -o "$simulator" ./test/lives
keep_files_in_memory

simulate() { # FLAG...
	[ "${VERBOSE:-0}" = 0 ] || set -- -verbose "$@"
	"$simulator" -test.timeout 0 -save bin/lives -break "${BREAK:-}" -find "${FIND:-}" -shrink "${SHRINK:-3}" "$@"
}

if [ -n "${SEEDS:-}${FRESH:-}${STORY:-}" ]; then
	simulate -test.run 'TestLives|TestStories' -seeds "${SEEDS:-}" -fresh "${FRESH:-0}" -nodes "${NODES:-1}" -stories "${STORY:-}"
elif [ -n "${BREAK:-}${FIND:-}${NODES:-}" ]; then
	echo "make lives: BREAK, FIND and NODES need lives to play; add SEEDS=1-50, FRESH=50 or STORY=FILE" >&2
	exit 2
else
	simulate -seeds 1-36 -stories 'test/lives/stories/*.txt'
	simulate -test.run TestLives -seeds 3-4 -nodes 3
fi
