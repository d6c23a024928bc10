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
	if python3 -m venv "$1" && "$1/bin/pip" install -q --disable-pip-version-check -r "$2"; then
		cp "$2" "$1/requirements.txt"
	else
		rm -rf "$1"
		left_out "Tests with Python" "python3 could not install test/sdk/$2"
	fi
}
python_install node_modules/.python requirements.txt
# az reads events with uamqp. Where it has no wheel, that one test is skipped.
if [ -x node_modules/.python/bin/pip ]; then
	node_modules/.python/bin/pip install -q --disable-pip-version-check --only-binary uamqp uamqp==1.6.11 || true
fi
# Apart from the others, because uamqp is not available on every system.
[ "${GEMELLO_PYTHON_HUB:-}" = 0 ] || python_install node_modules/.python-hub requirements-hub.txt

if [ "${GEMELLO_JAVA_SDK:-}" != 0 ]; then
	if command -v mvn >/dev/null && command -v javac >/dev/null; then
		sources=$(find java events eph -name '*.java' -o -name pom.xml | sort | xargs cat | cksum)
		if [ "$sources" != "$(cat node_modules/.java-sources 2>/dev/null)" ]; then
			for project in java events eph; do # apart, as they need different versions of the same libraries
				(cd $project && mvn -q -B package dependency:copy-dependencies)
			done
			echo "$sources" >node_modules/.java-sources
		fi
	else
		left_out "Tests with Java" "Maven or the JDK is not installed"
	fi
fi
