# shellcheck shell=sh
# Functions that the scripts in this directory share. The caller sets $root to the top of
# the checkout.

# Maven and the tests' Java programs end before the optimizing compiler and the concurrent
# collector of the JVM pay off.
short_lived_jvm='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC'
export MAVEN_OPTS="${MAVEN_OPTS:-$short_lived_jvm}"
# The tests import few of the modules that pip installs, and Python compiles those on first use.
export PIP_COMPILE=0 PIP_DISABLE_PIP_VERSION_CHECK=1

# Reports that tests cannot run for the reason given. With STRICT=1, as in CI, that is a
# failure.
left_out() { # TESTS REASON
	if [ "${STRICT:-}" = 1 ]; then
		echo "$1 cannot run: $2" >&2
		exit 1
	fi
	echo "$1 skipped: $2"
}

# Succeeds if npm and Node of the given major version or later are installed.
have_node() { # MAJOR
	command -v npm >/dev/null && command -v node >/dev/null &&
		node -e 'process.exit(parseInt(process.versions.node) >= +process.argv[1] ? 0 : 1)' "$1"
}

# Installs the packages in the current directory's package-lock.json, once for each
# version of that file.
npm_install() {
	cmp -s package-lock.json node_modules/.gemello-lock && return
	npm ci --no-audit --no-fund --loglevel=error
	cp package-lock.json node_modules/.gemello-lock
}

# Sets GEMELLO to bin/gemello, which is built if it is absent, unless the caller has named
# another binary.
find_gemello() {
	if [ -z "${GEMELLO:-}" ]; then
		GEMELLO=$root/bin/gemello
		[ -x "$GEMELLO" ] || make -C "$root" build
	fi
	export GEMELLO
}

# Puts temporary files into memory if there is room, which a container often lacks. Test nodes spend much
# of their time on syncing files that are deleted moments later. make test still uses the disk.
keep_files_in_memory() {
	[ -z "${TMPDIR:-}" ] && [ -w /dev/shm ] || return 0
	grep -s ' /dev/shm ' /proc/mounts | tail -n 1 | grep -qv noexec || return 0
	free_kib=$(df -Pk /dev/shm | awk 'NR == 2 { print $4 }')
	[ "$free_kib" -lt $((8 << 20)) ] || export TMPDIR=/dev/shm
}

# Runs one file of Node tests, once. With STRICT=1 a skipped test fails the file: CI
# installs everything that these tests need.
node_test() { # SECONDS FILE [OPTION...]
	seconds=$1 test_file=$2
	shift 2
	echo "# $test_file"
	bound=''
	! command -v timeout >/dev/null || bound="timeout -k 5 $seconds"
	skips=$(mktemp)
	result=0
	SKIPS_FILE=$skips $bound node --test "$@" \
		--test-reporter=spec --test-reporter-destination=stdout \
		--test-reporter="$root/test/report.mjs" --test-reporter-destination=stderr \
		"$test_file" || result=$?
	if [ $result != 0 ]; then
		echo "FAIL $test_file: exit code $result" | tee -a "${FAILURES_FILE:-/dev/null}" >&2
	elif [ "${STRICT:-}" = 1 ] && [ -s "$skips" ]; then
		echo "FAIL $test_file skipped tests:" >&2
		cat "$skips" >&2
		result=1
	fi
	rm -f "$skips"
	return $result
}
