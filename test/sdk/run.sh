#!/bin/sh
# Runs Azure's unmodified SDKs for Node against a hub of two nodes, with the log in a
# process of its own. Devices connect to one node, and services to the other.
#
#   test/sdk/run.sh [FILE.test.js ...]     all files when none is named
#
# GEMELLO  the binary; without it bin/gemello of this checkout, built if absent
# HOST     address of the node for services, an own one of 127.0.0.0/8 where the system
#          has all; elsewhere it is the only node. A hub with low rates gets the address
#          after it, the node for devices the third one after it, a hub for
#          provisioning to link the fourth, an edge gateway the fifth, and the hub of
#          plug.test.js the sixth
# GEMELLO_PYTHON_SDK  a Python that has azure-iot-device and azure-eventhub; without it
#          the one that install.sh makes
# GEMELLO_JAVA_SDK    0 leaves out the SDKs for Java
# GEMELLO_PYTHON_HUB  0 leaves out the service SDK for Python, azure-iot-hub
# STRICT   1 makes a missing tool or a skipped test a failure
# EDGE_CELLS  all makes edge.test.js run each row with each kind of credential
# KILLS    how often restarts.test.js kills its hub (4)
# MESSAGES how many processors.test.js has read (3000); 100000 kill ten processors, and the node three times
# LIMIT    seconds for each file (900)
# ONLY     pattern of the tests to run, such as 'D10 MQTT|S15'; all when it is empty
#
# A node that is killed (a test does that) is started again at once, as a service
# manager would.
set -eu
# Keep the test nodes out of the user's list of running nodes.
export GEMELLO_NODES_DIR=
cd "$(dirname "$0")"
root=$(cd ../.. && pwd)
. "$root/test/lib.sh"

case $(uname) in
Linux)
	host=${HOST:-127.43.0.1}
	tight=${host%.*}.$((${host##*.} + 1))
	devices=${host%.*}.$((${host##*.} + 3)) # restarts.test.js has the one between
	linked=${host%.*}.$((${host##*.} + 4))
	gateway=${host%.*}.$((${host##*.} + 5))
	;;
*)
	host=${HOST:-127.0.0.1}
	tight='' devices='' linked='' gateway=''
	;;
esac

have_node 18 || { left_out "SDK tests" "they need npm and Node 18 or later"; exit 0; }

# The SDKs can't be told other ports than these. A user who may not open them gets a
# network of his own, with nothing in it but its loopback, where the system allows that.
# In that network every user may open them, because the edge gateway does not run as root there.
enclose() {
	unshare --user --map-root-user --net sh -c '
		echo 443 >/proc/sys/net/ipv4/ip_unprivileged_port_start
		ip link set lo up && exec "$@"' sh "$@"
}
enclosed=''
for port in 443 5671 8883; do
	why=$(node -e '
		const server = require("net").createServer();
		server.on("error", (e) => { console.log(e.code); });
		server.listen(+process.argv[1], process.argv[2], () => server.close());' $port "$host")
	case $why in
	'') ;;
	EACCES)
		! enclose true 2>/dev/null || { enclosed=1; break; }
		left_out "SDK tests" "the SDKs insist on ports 443, 5671 and 8883, and this user may not listen on $port nor have a network of his own (unshare --net); run them as root, or allow it: sysctl net.ipv4.ip_unprivileged_port_start=443"
		exit 0
		;;
	*)
		echo "SDK tests can't listen on $host port $port: $why; stop what does, or set HOST" >&2
		exit 1
		;;
	esac
done

find_gemello
[ -n "${SDKS_INSTALLED:-}" ] || ./install.sh
if [ -n "$enclosed" ]; then # everything that needs the network is done
	export SDKS_INSTALLED=1
	enclose "$PWD/run.sh" "$@"
	exit
fi

# The tests find each SDK by a variable, and skip it if the variable is empty.
installed=$PWD/node_modules
python_sdk=${GEMELLO_PYTHON_SDK:-} python_hub='' java_sdk=''
[ -n "$python_sdk" ] || [ ! -x "$installed/.python/bin/python" ] || python_sdk=$installed/.python/bin/python
[ "${GEMELLO_PYTHON_HUB:-}" = 0 ] || [ ! -x "$installed/.python-hub/bin/python" ] || python_hub=$installed/.python-hub/bin/python
[ "${GEMELLO_JAVA_SDK:-}" = 0 ] || [ ! -f "$installed/.java-sources" ] || java_sdk="$installed/.java/classes:$installed/.java/dependency/*"

dir=$(mktemp -d)
data=$dir/main
log_pid='' supervisors='' beside=''

stop() { # a process by its id, kindly, then not
	kill "$1" 2>/dev/null || return 0
	tries=150
	while kill -0 "$1" 2>/dev/null; do
		tries=$((tries - 1))
		[ $tries -gt 0 ] || { kill -9 "$1" 2>/dev/null || true; return 0; }
		sleep 0.1
	done
}
finish() {
	status=$?
	trap - EXIT INT TERM
	[ -z "$beside" ] || wait "$beside" 2>/dev/null || true
	for f in "$dir"/*.pid; do
		[ ! -s "$f" ] || stop "$(cat "$f")"
	done
	for p in $supervisors; do wait "$p" || true; done
	[ -z "$log_pid" ] || stop "$log_pid"
	for f in "$dir"/*.serve.log; do
		[ $status != 0 ] || grep -qx 'ended 0' "$f" || { echo "the node of $(basename "$f") did not end in order" >&2; status=1; }
	done
	if [ $status != 0 ]; then
		for f in "$dir"/*.log; do
			[ ! -s "$f" ] || { echo "--- $(basename "$f")"; tail -n 40 "$f"; } >&2
		done
	fi
	rm -rf "$dir"
	exit $status
}
trap finish EXIT
trap 'exit 130' INT TERM

wait_for() { # FILE PATTERN WHAT
	tries=1200
	until grep -qs "$2" "$1"; do
		tries=$((tries - 1))
		[ $tries -gt 0 ] || { echo "$3 is not there after 120 s" >&2; exit 1; }
		sleep 0.1
	done
}

# The CA that the nodes trust for devices; the tests sign with its key.
mkdir "$dir/ca"
node pki.js "$dir/ca"
: >"$dir/ca/revoked.txt"

supervise() { # NAME HOST ARG...
	name=$1 at=$2
	shift 2
	while :; do
		"$GEMELLO" serve --data "$dir/$name" --hostnames "$at" --listeners.admin "$at:7080" --listeners.postgres "$at:5432" \
			--tls.device_ca "$dir/ca/ca.pem" --tls.device_revoked "$dir/ca/revoked.txt" \
			--routing.private_webhooks "$@" >>"$dir/$name.serve.log" 2>&1 &
		echo $! >"$dir/$name.pid"
		code=0
		wait $! || code=$?
		echo "ended $code" >>"$dir/$name.serve.log"
		[ $code = 137 ] || return 0
	done
}
start() {
	: >"$dir/$1.serve.log"
	supervise "$@" &
	supervisors="$supervisors $!"
}

"$GEMELLO" log --data "$dir/log" --listen "$host:9092" >"$dir/log.out" 2>"$dir/log.log" &
log_pid=$!
wait_for "$dir/log.out" listening "the log"
if [ -n "$devices" ]; then
	head -c 32 /dev/urandom >"$dir/hub.key"
	chmod 600 "$dir/hub.key"
	member() { # NAME HOST WEIGHT
		start "$1" "$2" --kafka "$host:9092" --log.partitions 4 --cluster.listen "$2:7946" --cluster.weight "$3" --secrets.key_file "$dir/hub.key" --files.dir "$dir/files"
	}
	member main "$host" 1
	member devices "$devices" 0 # so that every call goes from one node to the other
	wait_for "$dir/devices/run.json" '"pid"' "the node for devices"
else
	start main "$host" --kafka "$host:9092" --log.partitions 4
fi
[ -z "$tight" ] || start tight "$tight" --log.listen "$tight:9092" --log.partitions 1 \
	--throttle.device_connections 10/min --throttle.d2c 30/min --throttle.registrations 4/s
[ -z "$linked" ] || start linked "$linked" --log.listen "$linked:9092" --log.partitions 1
wait_for "$data/run.json" '"pid"' "the node"
cat "$data/pki/ca.pem" >"$dir/trust.pem"
for name in ${tight:+tight} ${linked:+linked}; do
	wait_for "$dir/$name/run.json" '"pid"' "the $name hub"
	cat "$dir/$name/pki/ca.pem" >>"$dir/trust.pem"
done

export GEMELLO_PYTHON_SDK="$python_sdk" GEMELLO_PYTHON_HUB="$python_hub" GEMELLO_JAVA_SDK="$java_sdk"
export GEMELLO_DATA="$data" GEMELLO_DEVICES="${devices:+$dir/devices}" GEMELLO_TIGHT="${tight:+$dir/tight}" GEMELLO_DEVICE_CA="$dir/ca" NODE_EXTRA_CA_CERTS="$dir/trust.pem"
export GEMELLO_LINKED="${linked:+$dir/linked}" GEMELLO_GATEWAY_HOST="$gateway"
export JDK_JAVA_OPTIONS="${JDK_JAVA_OPTIONS:-$short_lived_jvm}"
[ $# -gt 0 ] || set -- *.test.js
status=0
run() { node_test "${LIMIT:-900}" "$1" --test-force-exit ${ONLY:+--test-name-pattern="$ONLY"}; }

# These files spend most of their time waiting, so each runs beside another file. The files of a
# pair must not kill a node that the other uses, nor count what the other adds to the hub.
companion() { # FILE
	case $1 in
	backends.test.js) echo provisioning.test.js ;;
	python.test.js) echo tpm.test.js ;;
	readers.test.js) echo restarts.test.js ;;
	esac
}
files=" $* " paired=' '
for file; do
	case $files in *" $(companion "$file") "*) paired="$paired$(companion "$file") " ;; esac
done
for file; do
	case $paired in *" $file "*) continue ;; esac
	other=$(companion "$file") beside=''
	case $paired in *" $other "*)
		run "$other" >"$dir/companion.out" 2>&1 &
		beside=$!
		;;
	esac
	run "$file" || status=1
	if [ -n "$beside" ]; then
		wait "$beside" || status=1
		cat "$dir/companion.out"
	fi
done
exit $status
