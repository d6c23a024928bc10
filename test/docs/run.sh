#!/bin/sh
# Runs the commands of the README, the tutorial, the guides and the examples as they are printed,
# and compares their output with the page. doc.go describes how to write such a page.
#
#   test/docs/run.sh [PAGE.md ...]     paths from the top of the checkout; default: all pages
#
# GEMELLO  the binary; without it bin/gemello of this checkout, built if absent
# STRICT   1 makes a missing tool a failure
set -eu
cd "$(dirname "$0")/../.."
root=$PWD
. test/lib.sh

PATH=$PATH:/usr/sbin:/sbin:/usr/local/sbin # for mosquitto and ip
for dir in /usr/lib/postgresql/*/bin; do PATH=$PATH:$dir; done # Debian keeps the server off the PATH
missing=''
for tool in bash cpio javac jq kcat mosquitto mosquitto_pub mosquitto_sub mvn openssl postgres psql swupdate; do
	command -v $tool >/dev/null || missing="$missing, $tool"
done
python3 -c 'import ensurepip, venv' 2>/dev/null || missing="$missing, Python 3 with venv"
have_node 18 || missing="$missing, npm with Node 18 or later"
[ -z "$missing" ] || { left_out "Tests of the docs" "install ${missing#, }"; exit 0; }

find_gemello
export REPOSITORY="$root"
PATH=$root/test/swupdate/bin:$PATH # gives swupdate a private /tmp
# The pages install their packages with pip and npm. The caches that test/sdk/install.sh has
# filled make that fast.
export npm_config_prefer_offline=true npm_config_audit=false
CGO_ENABLED=0 exec go run -trimpath ./test/docs -gemello "$GEMELLO" "$@"
