#!/usr/bin/env bash
# Updates devices that run the real SWUpdate, and examples/devices/update.py, from a node of
# bin/gemello. Needs Linux with user namespaces, swupdate (tested with Debian's 2022.12), cpio,
# openssl, curl, jq and Python with venv.
#
#   test/swupdate/run.sh [CASE...]     default: all cases, which are listed at the end
#
# GEMELLO  the binary; without it bin/gemello of this checkout, built if absent
# PYTHON   an interpreter that has examples/requirements.txt; without it they are installed
# STRICT   1 makes a missing tool a failure
# TIMEOUT  how many seconds to wait for each condition; default 120
#
# The script runs in a private network. The images replace one file in a temporary directory, and
# SWUpdate runs without a boot loader.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
. "$root/test/lib.sh"
PATH=$PATH:/usr/sbin:/sbin

if [ "${1:-}" != --isolated ]; then
	for tool in swupdate cpio openssl curl jq ip python3; do
		command -v $tool >/dev/null || { left_out "Tests with SWUpdate" "install $tool"; exit 0; }
	done
	isolated=(unshare --map-root-user --net)
	"${isolated[@]}" true || { left_out "Tests with SWUpdate" "they need user namespaces"; exit 0; }
	find_gemello
	dir=$(mktemp -d)
	trap 'rm -rf "$dir"' EXIT
	if [ -z "${PYTHON:-}" ]; then
		python3 -m venv "$dir/venv"
		"$dir/venv/bin/pip" install --quiet --disable-pip-version-check -r "$root/examples/requirements.txt"
		export PYTHON=$dir/venv/bin/python
	fi
	GEMELLO=$(realpath "$GEMELLO")
	cd "$dir"
	"${isolated[@]}" "$here/run.sh" --isolated "$@"
	exit
fi
shift
ip link set lo up
PATH=$here/bin:$PATH
export GEMELLO_NODES_DIR= # keeps the node out of the user's list of running nodes
export no_proxy=localhost,127.0.0.2 NO_PROXY=localhost,127.0.0.2

node='' gateway='' client='' device=''

finish() {
	local status=$?
	if [ $status != 0 ]; then
		tail -n 20 node.log ${gateway:+gateway.log} || true
		grep -av '^.TRACE' client.log | tail -n 30 || true
		echo "FAIL $device"
	fi
	stop_client
	stop_gateway
	[ -z "$node" ] || { kill "$node" && wait "$node"; } 2>/dev/null || true
}
trap finish EXIT

gemello() { "$GEMELLO" "$@" --data data; }

# Repeats a command until it succeeds.
eventually() {
	local deadline=$((SECONDS + ${TIMEOUT:-120}))
	until "$@" >/dev/null 2>&1; do
		[ $SECONDS -lt $deadline ] || { echo "timed out: $*"; gemello campaign rows "$device"; exit 1; }
		sleep 0.2
	done
}

listeners() { # ADDRESS
	echo "--listeners.mqtts $1:8883 --listeners.amqps $1:5671 --listeners.https $1:443 --listeners.admin $1:7080"
}

start_node() {
	"$GEMELLO" serve --data data --log.partitions 2 --updates.poll 1s $(listeners 127.0.0.1) >>node.log 2>&1 &
	node=$!
	eventually gemello device list
}

crash_node() {
	kill -KILL "$node"
	wait "$node" 2>/dev/null || true
	start_node
}

# Starts a new gateway. Until the end of the case, clients connect to it and trust only its CA.
start_gateway() { # [OPTION...]
	parent=$device-gateway server=127.0.0.2 ca=$device-gateway/pki/ca.pem
	gemello device create "$parent" --edge >/dev/null
	gemello connection-string --device "$parent" >connection.txt
	"$GEMELLO" edge run --data "$parent" --hostname $server --connection connection.txt \
		--hub-ca data/pki/ca.pem --edge.engine "$PWD/no-engine" $(listeners $server) "$@" >gateway.log 2>&1 &
	gateway=$!
	eventually grep -q 'connected to the hub' gateway.log
}

stop_gateway() {
	[ -z "$gateway" ] || { kill "$gateway" && wait "$gateway"; } 2>/dev/null || true
	gateway=''
}

stop_client() {
	[ -z "$client" ] || { kill "$client" && wait "$client"; } 2>/dev/null || true
	client=''
	: >client.log
}

make_certificate() { # NAME [OPTION...]
	openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj "/CN=$1" -keyout "$1.key" -out "$1.pem" \
		"${@:2}" 2>/dev/null
}

# Builds VERSION/firmware.swu, which writes VERSION/firmware.bin to installed.bin, and adds the
# image to the hub.
add_image() { # VERSION SIGNER BYTES
	mkdir "$1"
	head -c "$3" /dev/urandom >"$1/firmware.bin"
	cat >"$1/sw-description" <<-END
		software = {
		  version = "$1";
		  hardware-compatibility = ["1.0"];
		  files = ({
		    filename = "firmware.bin";
		    path = "installed.bin";
		    sha256 = "$(sha256sum "$1/firmware.bin" | cut -c1-64)";
		  });
		};
	END
	openssl cms -sign -binary -nosmimecap -outform DER -signer "$2.pem" -inkey "$2.key" \
		-in "$1/sw-description" -out "$1/sw-description.sig"
	(cd "$1" && printf '%s\n' sw-description sw-description.sig firmware.bin | cpio --quiet -o -H crc >firmware.swu)
	openssl dgst -sha256 -sign "$2.key" -out "$1/firmware.sig" "$1/firmware.swu"
	gemello update add board "$1" "$1/firmware.swu" --signature "$1/firmware.sig" >/dev/null
}

key() { gemello connection-string "$@" | sed 's/.*SharedAccessKey=//'; }

# Starts a campaign for the current device, with the device's name.
offer() { # VERSION [OPTION...]
	gemello campaign create "$device" --update "board:$1" --where "deviceId = '$device'" --stages 100% --wait 0 "${@:2}" >/dev/null
}

start_swupdate() { # HAWKBIT_OPTIONS [SETTINGS]
	stop_client
	cat >swupdate.cfg <<-END
		globals = { bootloader = "none"; };
		suricatta = { cafile = "$ca"; ${2:-} };
		identify = ({ name = "board"; value = "test"; }, { name = "version"; value = "${running:-earlier}"; });
	END
	swupdate -v -f swupdate.cfg -k signer.pem -H board:1.0 \
		-u "-t DEFAULT -u https://$server -i $device $1" >client.log 2>&1 &
	client=$!
}

start_program() {
	CA_FILE=$ca IOTHUB_DEVICE_CONNECTION_STRING=$(gemello connection-string --device "$device" ${gateway:+--gateway $server}) \
		"$PYTHON" "$root/examples/devices/update.py" signer.pub installed.bin >client.log 2>&1 &
	client=$!
}

logged() { grep -aEq "$1" client.log; }
has_status() { gemello campaign show "$device" --json | jq -e --arg s "$1" '.counts[$s] == 1'; }
campaign_is() { gemello campaign show "$device" --json | jq -e --arg s "$1" '.status == $s'; }
twin_has() { gemello twin get "$device" | jq -e ".properties | $1"; }
# SWUpdate unpacks the image into its /tmp while it downloads.
downloading() { [ "$(stat -c %s "/proc/$client/root/tmp/firmware.bin")" -gt 1000000 ]; }

# Waits until SWUpdate has installed the image, and restarts SWUpdate as after a successful boot.
confirm() { # VERSION HAWKBIT_OPTIONS [SETTINGS]
	eventually logged 'Update successful'
	cmp installed.bin "$1/firmware.bin"
	has_status installing >/dev/null
	start_swupdate "$2 -c 2" "${3:-}"
	eventually has_status succeeded
	eventually campaign_is completed
	eventually twin_has ".reported.gemelloUpdate | .status == \"succeeded\" and .version == \"$1\""
}

# The device comes from hawkBit, and keeps its token.
case_token() {
	local token=Zq3vXw8LkP0aTn5RbYc7HdJ2mGs9FeU4
	jq -nc --arg id "$device" --arg key $token \
		'{id: $id, authentication: {type: "sas", symmetricKey: {primaryKey: $key}}}' |
		gemello device import >/dev/null
	start_swupdate "-k $token"
	eventually twin_has '.reported.gemelloAttributes.board == "test"'
	offer small
	confirm small "-k $token"
	# Roll back, with the condition from the guide.
	local update=properties.reported.gemelloUpdate
	gemello campaign create back --update board:earlier --stages 5,100% --wait 10m \
		--where "deviceId = '$device' AND $update.version = 'small' AND $update.status = 'succeeded'" >/dev/null
	eventually cmp installed.bin earlier/firmware.bin
}

case_gateway_token() {
	gemello device create "$device" >/dev/null
	offer small
	start_swupdate "-g $(key --policy device)"
	confirm small "-g $(key --policy device)"
}

case_certificate() {
	make_certificate "$device"
	gemello device create "$device" --thumbprint "$(openssl x509 -in "$device.pem" -outform DER | sha256sum | cut -c1-64)" >/dev/null
	offer small
	local settings="sslcert = \"$device.pem\"; sslkey = \"$device.key\";"
	start_swupdate '' "$settings"
	confirm small '' "$settings"
}

case_resume() {
	gemello device create "$device" >/dev/null
	offer large
	start_swupdate '-n 8M' "targettoken = \"$(key --device "$device")\"; retry = 60; retrywait = \"1\";"
	eventually downloading
	crash_node
	eventually logged 'Channel awakened from sleep' # to resume the download
	confirm large "-k $(key --device "$device")"
}

case_other_signer() {
	gemello device create "$device" >/dev/null
	offer foreign
	start_swupdate "-k $(key --device "$device")"
	eventually has_status failed
	eventually campaign_is halted
	logged 'Authentication of all signatures failed|Signature verification failed'
	eventually twin_has '.reported.gemelloUpdate | .status == "failed" and (.detail | length > 0)'
	[ ! -e installed.bin ]
}

# The new firmware does not work, and the device returns to the old firmware.
case_failed_boot() {
	gemello device create "$device" >/dev/null
	offer small
	start_swupdate "-k $(key --device "$device")"
	eventually logged 'Update successful'
	start_swupdate "-k $(key --device "$device") -c 3"
	eventually has_status failed
}

case_cancel() {
	gemello device create "$device" >/dev/null
	offer large
	start_swupdate "-k $(key --device "$device") -n 1M"
	eventually downloading
	gemello campaign cancel "$device" >/dev/null
	eventually logged 'Acknowledging cancelled update'
	eventually has_status cancelled
	[ ! -e installed.bin ]
	# The cancellation must not block the next campaign.
	gemello campaign create "$device-again" --update board:small --where "deviceId = '$device'" >/dev/null
	eventually logged 'Update successful'
	cmp installed.bin small/firmware.bin
}

# The program is idle when the node crashes, and gets the offer after it has reconnected.
case_program() {
	gemello device create "$device" >/dev/null
	start_program
	eventually twin_connected
	crash_node
	offer small
	eventually has_status succeeded
	cmp installed.bin small/firmware.swu
}
twin_connected() { gemello twin get "$device" | jq -e '.connectionState == "Connected"'; }

# Offers the small image, and leaves the first bytes of FILE as an interrupted download.
offer_with_part() { # FILE
	gemello device create "$device" >/dev/null
	offer small
	eventually twin_has .desired.gemelloUpdate.id
	head -c 50000 "$1" >"installed.bin.$(twin_has .desired.gemelloUpdate.id).part"
}

case_program_resume() {
	offer_with_part small/firmware.swu
	start_program
	eventually has_status succeeded
	cmp installed.bin small/firmware.swu
}

# This case also shows that the program continues a download instead of starting again.
case_program_wrong_hash() {
	offer_with_part /dev/zero
	start_program
	eventually twin_has '.reported.gemelloUpdate | .status == "failed" and (.detail | contains("SHA-256"))'
	[ ! -e installed.bin ]
}

case_program_other_signer() {
	gemello device create "$device" >/dev/null
	offer foreign
	start_program
	eventually twin_has '.reported.gemelloUpdate | .status == "failed" and (.detail | contains("trusted key"))'
	eventually has_status failed
	[ ! -e installed.bin ]
}

# The device reports success while it still runs the old firmware.
case_confirm() {
	gemello device create "$device" >/dev/null
	offer small --confirm "properties.reported.gemelloAttributes.version = 'small'"
	start_swupdate "-k $(key --device "$device")"
	eventually logged 'Update successful'
	start_swupdate "-k $(key --device "$device") -c 2"
	eventually twin_has '.reported.gemelloUpdate.status == "succeeded"'
	has_status installing >/dev/null
	running=small start_swupdate "-k $(key --device "$device")"
	eventually has_status succeeded
}

# Prints how many bytes of images the hub has sent.
sent_bytes() {
	curl -fsS -H "Authorization: Bearer $(cat data/admin.token)" http://localhost:7080/metrics |
		awk '$1 == "gemello_hawkbit_sent_bytes_total" { printf "%d", $2 }'
}

update_child() { # swupdate|program ID
	local device=$2
	gemello device create "$device" --parent "$parent" >/dev/null
	offer small
	if [ "$1" = swupdate ]; then
		start_swupdate "-k $(key --device "$device")"
		confirm small "-k $(key --device "$device")"
	else
		start_program
		eventually has_status succeeded
		cmp installed.bin small/firmware.swu
	fi
	stop_client
	rm installed.bin
}

# Updates pairs of children, one with each client, and checks how often the hub has sent the image.
update_children() { # PAIRS DOWNLOADS
	local before pair
	before=$(sent_bytes)
	for pair in $(seq "$1"); do
		update_child swupdate "$device-swupdate-$pair"
		update_child program "$device-program-$pair"
	done
	[ $(($(sent_bytes) - before)) = $(($2 * $(stat -c %s small/firmware.swu))) ]
}

case_children() {
	start_gateway
	update_children 5 1
}

case_children_without_room() {
	start_gateway --edge.firmware_bytes 64KiB
	update_children 1 2
}

for name in signer stranger; do
	make_certificate $name -addext keyUsage=digitalSignature -addext extendedKeyUsage=emailProtection
done
openssl pkey -in signer.key -pubout -out signer.pub
# Without updates.signers, the hub accepts the stranger's image, so the device has to reject it.
start_node
add_image earlier signer 1000
add_image small signer 100000
add_image foreign stranger 100000
add_image large signer 80000000 # much more than the socket buffers hold

[ $# != 0 ] || set -- token gateway_token certificate resume other_signer failed_boot cancel \
	program program_resume program_wrong_hash program_other_signer confirm children children_without_room
for device; do
	began=$SECONDS server=localhost ca=data/pki/ca.pem
	rm -f installed.bin
	"case_$device"
	stop_client
	stop_gateway
	echo "ok    $device ($((SECONDS - began)) s)"
done
