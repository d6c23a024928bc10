#!/bin/sh
# Installs Azure's SDKs for Node, Python and Java below test/sdk/node_modules. An SDK whose
# tools are missing is left out, and its tests are skipped; with STRICT=1 that is a failure.
#
# GEMELLO_JAVA_SDK=0    leaves out the SDKs for Java, which Maven fetches
# GEMELLO_PYTHON_HUB=0  leaves out the service SDK for Python, which has parts in C
set -eu
cd "$(dirname "$0")"
root=$(cd ../.. && pwd)
. "$root/test/lib.sh"

have_node 18 || { left_out "SDK tests" "they need npm and Node 18 or later"; exit 0; }
npm_install

# Makes a virtual environment, once for each version of its requirements.
python_install() { # DIRECTORY REQUIREMENTS
	cmp -s "$2" "$1/requirements.txt" && return
	rm -rf "$1"
	if python3 -m venv "$1" && "$1/bin/pip" install -q -r "$2"; then
		cp "$2" "$1/requirements.txt"
	else
		rm -rf "$1"
		left_out "Tests with Python" "python3 could not install test/sdk/$2"
	fi
}

python_sdks() {
	python_install node_modules/.python requirements.txt
	# az reads events with uamqp. Where it has no wheel, that one test is skipped.
	if [ -x node_modules/.python/bin/pip ]; then
		node_modules/.python/bin/pip install -q --only-binary uamqp uamqp==1.6.11 || true
	fi
}

# Apart from the others, because uamqp is not available on every system.
python_service_sdk() {
	[ "${GEMELLO_PYTHON_HUB:-}" = 0 ] || python_install node_modules/.python-hub requirements-hub.txt
}

java_sdks() {
	[ "${GEMELLO_JAVA_SDK:-}" != 0 ] || return 0
	if ! command -v mvn >/dev/null || ! command -v javac >/dev/null; then
		left_out "Tests with Java" "Maven or the JDK is not installed"
		return
	fi
	sources=$(find java events eph -name '*.java' -o -name pom.xml | sort | xargs cat | cksum)
	[ "$sources" != "$(cat node_modules/.java-sources 2>/dev/null)" ] || return 0
	for project in java events eph; do # apart, as they need different versions of the same libraries
		(cd $project && mvn -q -B compile dependency:copy-dependencies)
	done
	echo "$sources" >node_modules/.java-sources
}

# These run side by side, but only after npm, which empties node_modules.
pids='' status=0
for part in python_sdks python_service_sdk java_sdks; do
	$part &
	pids="$pids $!"
done
for pid in $pids; do
	wait "$pid" || status=1
done
exit $status
