#!/bin/sh
# The tests of the blob endpoint and of its client on Azurite, Microsoft's emulator of the blob
# service, which npm fetches. They say what they leave out there, and why.
#
#   test/clients/azurite.sh [GO TEST FLAG...]
#
#   HOST    a loopback address for it; default 127.0.0.1
set -eu
cd "$(dirname "$0")/../.."

for tool in npm openssl go; do
	command -v $tool >/dev/null || { echo "skip azurite: $tool is not installed"; exit 0; }
done
host=${HOST:-127.0.0.1}
work=$(mktemp -d)
pid=
# shellcheck disable=SC2317 # the trap calls it
finish() {
	status=$?
	trap - EXIT INT TERM
	[ -z "$pid" ] || { kill "$pid" 2>/dev/null && wait "$pid" 2>/dev/null; } || true
	[ $status = 0 ] || tail -n 20 "$work/log" >&2
	rm -rf "$work"
	exit $status
}
trap finish EXIT
trap 'exit 130' INT TERM

openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=azurite -addext "subjectAltName=IP:$host" \
	-keyout "$work/server.key" -out "$work/server.pem" 2>/dev/null
key=$(openssl rand -base64 64 | tr -d '\n')
port=$(node -e 'const s = require("net").createServer(); s.listen(0, process.argv[1], () => { console.log(s.address().port); s.close(); })' "$host")
: >"$work/log"
npm install --silent --no-audit --no-fund --prefix "$work/npm" azurite@3.35.0 >"$work/log" 2>&1
AZURITE_ACCOUNTS="tests:$key" node "$work/npm/node_modules/azurite/dist/src/blob/main.js" --blobHost "$host" --blobPort "$port" \
	--location "$work/blobs" --cert "$work/server.pem" --key "$work/server.key" --silent --disableTelemetry >>"$work/log" 2>&1 &
pid=$!
tries=300
until grep -q 'successfully listens' "$work/log"; do
	tries=$((tries - 1))
	if [ $tries = 0 ] || ! kill -0 "$pid" 2>/dev/null; then
		echo "Azurite does not start" >&2
		exit 1
	fi
	sleep 0.1
done
status=0
BLOB_SERVICE="https://$host:$port/tests" BLOB_KEY="$key" SSL_CERT_FILE="$work/server.pem" \
	go test -p 1 -count=1 -v "$@" ./persistence/files/rest ./persistence/files/account >"$work/tests" 2>&1 || status=$?
grep -v '^=== ' "$work/tests"
exit $status
