#!/bin/sh
# Azure's tools for the service side against a node of the hub. A tool that is not
# installed is skipped.
#
#   test/clients/hub.sh
#
#   GEMELLO      the binary; default bin/gemello
#   PYTHON       interpreter with the extension azure-iot of az, or with azure-iot-hub;
#                default python3
#
# az itself is run, too, where it has the extension.
set -eu
# Keep the test nodes out of the user's list of running nodes.
export GEMELLO_NODES_DIR=

here=$(cd "$(dirname "$0")" && pwd)
gemello=${GEMELLO:-$here/../../bin/gemello}
python=${PYTHON:-python3}
command -v "$python" >/dev/null || { echo "skip hub: $python is not installed"; exit 0; }
az=
if command -v az >/dev/null && az extension show --name azure-iot >/dev/null 2>&1; then az=1; fi
if [ -z "$az" ] && ! "$python" -c 'import msrest' 2>/dev/null; then
	echo "skip hub: neither az with the extension azure-iot nor azure-iot-hub is installed"
	exit 0
fi

work=$(mktemp -d)
pid=
# shellcheck disable=SC2317 # the trap calls it
finish() {
	status=$?
	trap - EXIT INT TERM
	[ -z "$pid" ] || { kill "$pid" 2>/dev/null && wait "$pid" 2>/dev/null; } || true
	[ $status = 0 ] || tail -n 40 "$work/log" >&2
	rm -rf "$work"
	exit $status
}
trap finish EXIT
trap 'exit 130' INT TERM

port=$("$python" -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
"$gemello" serve --data "$work/hub" --hostnames 127.0.0.1 --listeners.https "127.0.0.1:$port" \
	--listeners.mqtts 127.0.0.1:0 --listeners.admin 127.0.0.1:0 --log.listen 127.0.0.1:0 --log.partitions 2 >"$work/log" 2>&1 &
pid=$!
tries=600
until grep -qs '"pid"' "$work/hub/run.json"; do
	tries=$((tries - 1))
	if [ $tries = 0 ] || ! kill -0 "$pid" 2>/dev/null; then
		echo "the node does not start" >&2
		exit 1
	fi
	sleep 0.1
done
login=$("$gemello" connection-string --data "$work/hub" --policy iothubowner | sed "s/^HostName=[^;]*/HostName=127.0.0.1:$port/")
ca=$work/hub/pki/ca.pem

"$python" "$here/hub.py" "$login" "$ca"
[ -n "$az" ] || exit 0
export REQUESTS_CA_BUNDLE="$ca"
iot() {
	az iot "$@" --login "$login" --only-show-errors --output tsv >"$work/out" 2>"$work/err" ||
		{ cat "$work/err"; echo "FAIL az iot $*"; exit 1; }
}
# says WANT ARGS... is iot whose output is WANT.
says() {
	want=$1
	shift
	iot "$@"
	[ "$(cat "$work/out")" = "$want" ] || { echo "FAIL az iot $*: want $want, got $(cat "$work/out")"; exit 1; }
}
iot hub device-identity create --device-id edge --edge-enabled
iot hub device-identity create --device-id d1
iot hub device-identity children add --device-id edge --child-list d1
says d1 hub device-identity children list --device-id edge
iot hub device-identity update --device-id d1 --set status=disabled
says 2 hub device-identity list --top 5000 --query 'length(@)'
iot hub device-identity renew-key --device-id d1 --key-type primary --hub-name "127.0.0.1:$port"
says 0 hub device-identity renew-key --device-id '*' --key-type both --hub-name "127.0.0.1:$port" --no-progress --query 'length(errors)'
iot hub module-identity create --device-id d1 --module-id m
iot hub module-twin update --device-id d1 --module-id m --tags '{"a":1}'
says m hub query --query-command "select * from devices.modules where devices.deviceId = 'd1'" --query '[].moduleId'
iot hub device-twin update --device-id d1 --tags '{"a":1}'
says d1 hub query --query-command 'select DeviceId from devices where tags.a = 1' --query '[].deviceId'
iot hub job create --job-id j --job-type scheduleUpdateTwin --query-condition '*' --twin-patch '{"tags":{"b":1}}'
says j hub job list --query "[?jobId=='j'].jobId"
iot hub configuration create --config-id c --target-condition 'tags.a=1' --content '{"deviceContent":{"properties.desired.x":1}}'
says c hub configuration list --query '[].id'
says 0 device c2d-message purge --device-id d1 --query totalMessagesPurged
if az iot hub invoke-module-method --device-id d1 --module-id m --method-name ping --login "$login" 2>"$work/err" || ! grep -q 404103 "$work/err"; then
	cat "$work/err"
	echo "FAIL az iot hub invoke-module-method: want 404103, the device is not online"
	exit 1
fi
iot hub device-identity delete --device-id d1
echo "ok az"
