#!/usr/bin/env bash
# Builds the target "local" of the Containerfile from bin/gemello, and runs the image with Podman
# and runc. Run this script as an ordinary user to test rootless Podman. Needs mosquitto_pub.
#
# The containers use either the host's network or no network. Published ports are not tested,
# because rootless Podman needs access to /dev/net/tun for them, which sandboxes often deny.
set -euo pipefail
cd "$(dirname "$0")/../.."

name=gemello-test-$$ # of the image, the container and the volumes
address=127.77.$((RANDOM % 256)).1
dir=$(mktemp -d)

engine() { podman --runtime runc --log-level error "$@"; }
gemello() { engine exec "$name" /gemello "$@" --data /data; }

finish() {
	{
		engine rm --force --volumes "$name" || true
		engine volume rm "$name-data" "$name-files" || true
		engine rmi "$name" || true
	} >/dev/null 2>&1
	rm -rf "$dir"
}
trap finish EXIT

fail() {
	echo "$1; the container's output:" >&2
	engine logs "$name" >&2
	exit 1
}

# await PATTERN COMMAND...: repeats the command until its output matches the pattern.
await() {
	local output
	for _ in $(seq 120); do
		output=$("${@:2}" 2>&1) && grep -qE "$1" <<<"$output" && return
		sleep 0.5
	done
	fail "the output of ${*:2} does not match $1: $output"
}

# stop ends the container with SIGTERM, checks the exit code and removes the container.
stop() {
	engine stop --time 40 "$name" >/dev/null
	[ "$(engine inspect --type container --format '{{.State.ExitCode}}' "$name")" = 0 ] || fail "the node did not stop cleanly"
	engine rm --volumes "$name" >/dev/null
}

# The demo listens only on loopback, so a device outside the container needs the host's network.
demo() {
	engine run --detach --name "$name" --network host "$name" \
		--demo --hostnames "$address" --listeners.admin "$address:0" --log.listen "$address:0" >/dev/null
	await '^\{"deviceId"' engine logs "$name"
	gemello device create outside >/dev/null
	engine cp "$name:/data/pki/ca.pem" "$dir"
	mosquitto_pub -h "$address" -p 8883 --cafile "$dir/ca.pem" -q 1 -i outside \
		-u "$address/outside/?api-version=2021-04-12" -P "$(gemello token --device outside)" \
		-t devices/outside/messages/events/ -m '{"temperature":123.5}'
	await '"deviceId":"outside".*123\.5' gemello tail temperature --from start --follow=false --values
	stop
	echo "the demo runs, and its pipeline processed a message from outside the container"
}

# start_hub runs a node as docs/operate/install.md and deploy/compose.yaml do.
start_hub() {
	engine run --detach --name "$name" --network none --read-only --cap-drop ALL \
		--sysctl net.ipv4.ip_unprivileged_port_start=0 -v "$name-data:/data" -v "$name-files:/files" \
		"$name" --hostname hub.example.com --files.dir /files >/dev/null
	await 'https +\S*:443$' gemello status
}

hub() {
	start_hub
	gemello device create kept >/dev/null
	stop
	start_hub
	await kept gemello device list
	stop
	echo "a hub listens on port 443, and a new container finds its devices on the volume"
}

engine build --quiet --target local --tag "$name" . >/dev/null
echo "built the image; rootless: $(engine info --format '{{.Host.Security.Rootless}}')"
demo
hub
