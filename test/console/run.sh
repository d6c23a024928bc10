#!/bin/sh
# Runs the console's tests in headless Chromium against a demonstration node of their own.
#
#   test/console/run.sh [FILE.test.js ...]     all files when none is named
#   test/console/run.sh --bench [PART ...]     bench.js in their place, on two cores
#   test/console/run.sh --screenshots DIR [SCREEN ...]     saves screens as PNG files
#
# GEMELLO   the binary; without it bin/gemello of this checkout, built if absent
# HOST      address of the node, an own one of 127.0.0.0/8 where the system has all; a run
#           of all files on Linux also uses the next address
# CHROMIUM  the browser; without it chromium-headless-shell, which opens pages much
#           faster, or else chromium or google-chrome on PATH
# EMBEDDED  1 tests the pages that the binary has embedded, which load much faster; without
#           it the nodes serve the files of this checkout, so an edit needs no build
# LIMIT     seconds for each file (600)
# STRICT    1 makes a missing tool or a skipped test a failure
set -eu
# Keep the test nodes out of the user's list of running nodes.
export GEMELLO_NODES_DIR=
caller=$PWD
cd "$(dirname "$0")"
root=$(cd ../.. && pwd)
. "$root/test/lib.sh"

have_node 20 || { left_out "Console tests" "they need npm and Node 20 or later"; exit 0; }
for browser in ${CHROMIUM:-chromium-headless-shell chromium chromium-browser google-chrome}; do
	CHROMIUM=$(command -v "$browser") && break
done
[ -n "${CHROMIUM:-}" ] || { left_out "Console tests" "chromium is not installed"; exit 0; }
export CHROMIUM

find_gemello
npm_install
if [ "${1:-}" = --bench ]; then
	shift
	cores=''
	taskset -c 0,1 true 2>/dev/null && cores='taskset -c 0,1'
	exec $cores node bench.js "$@"
fi

# Only npm needed these certificates, and loading them triples the time in which Node starts.
unset NODE_EXTRA_CA_CERTS
keep_files_in_memory

export GEMELLO_CONSOLE="$root/console/web"
[ "${EMBEDDED:-}" != 1 ] || GEMELLO_CONSOLE=
case $(uname) in
Linux) host=${HOST:-127.44.0.1} ;;
*) host=${HOST:-127.0.0.1} ;;
esac

# The tests often wait for a window to close or for a message. So all files run as two halves side
# by side, each with its own node. The second node gets the address after the first.
files() { find "$@" -name node_modules -prune -o -name '*.test.js' -print | sort; }
if [ $# = 0 ] && [ "$(uname)" = Linux ]; then
	output=$(mktemp)
	trap 'rm -f "$output"' EXIT
	HOST=${host%.*}.$((${host##*.} + 1)) ./run.sh $(files ./screens) >"$output" 2>&1 &
	beside=$!
	trap 'kill $beside; exit 130' INT TERM
	status=0
	./run.sh $(files . -name screens -prune -o) || status=1
	wait $beside || status=1
	cat "$output"
	exit $status
fi

dir=$(mktemp -d)
pid=''
finish() {
	status=$?
	trap - EXIT INT TERM
	if [ -n "$pid" ]; then
		kill "$pid" 2>/dev/null || true
		wait "$pid" || true
	fi
	[ $status = 0 ] || tail -n 40 "$dir/node.log" >&2
	rm -rf "$dir"
	exit $status
}
trap finish EXIT
trap 'exit 130' INT TERM

"$GEMELLO" serve --demo --data "$dir/data" --hostnames "$host" \
	--listeners.admin "$host:7080" --listeners.mqtts "$host:8883" --listeners.https "$host:8443" --log.listen "$host:9092" \
	>"$dir/node.out" 2>"$dir/node.log" &
pid=$!
# The node is ready before the demo has created its devices, so wait for the first result.
tries=600
until grep -qs '^{' "$dir/node.out"; do
	tries=$((tries - 1))
	[ $tries -gt 0 ] || { echo "the demo has printed no result after 60 s" >&2; exit 1; }
	kill -0 "$pid" || { echo "the node ended" >&2; exit 1; }
	sleep 0.1
done

export CONSOLE_DATA="$dir/data"
if [ "${1:-}" = --screenshots ]; then
	shift
	cd "$caller"
	node "$root/test/console/screenshots.js" "$@"
	exit
fi

[ $# -gt 0 ] || set -- $(files .)
status=0
for file; do
	node_test "${LIMIT:-600}" "$file" || status=1
done
exit $status
