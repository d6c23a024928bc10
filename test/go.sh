#!/bin/sh
# Runs all Go tests once, with the race detector where there are goroutines. The arguments are
# those of internal/dev/suite. With STRICT=1 a missing tool or an unlisted skip is a failure.
set -eu
cd "$(dirname "$0")/.."

# A few Go tests drive Azure's SDKs. They are skipped if an SDK could not be installed.
GEMELLO_JAVA_SDK=0 test/sdk/install.sh
installed=$PWD/test/sdk/node_modules
[ ! -d "$installed" ] || export GEMELLO_NODE_SDK="${GEMELLO_NODE_SDK:-$installed}"
[ ! -d "$installed/.python" ] || export GEMELLO_PYTHON_SDK="${GEMELLO_PYTHON_SDK:-$installed/.python/bin/python}"
if [ "${GEMELLO_PYTHON_HUB:-}" != 0 ] && [ -d "$installed/.python-hub" ]; then
	export GEMELLO_PYTHON_HUB="$installed/.python-hub/bin/python"
else
	unset GEMELLO_PYTHON_HUB
fi

[ "${STRICT:-}" != 1 ] || set -- -strict "$@"
CGO_ENABLED=0 exec go run -trimpath ./internal/dev/suite "$@"
