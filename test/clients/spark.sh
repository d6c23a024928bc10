#!/bin/sh
# Spark 3.3 with Azure's Event Hubs connector counts the events of a node, with a batch query and
# with a streaming query. Then the node is killed, more events are sent, and the streaming query
# resumes from its checkpoint. Maven downloads about 200 MB on the first run.
#
#   test/clients/spark.sh
#
#   GEMELLO  the binary; default bin/gemello
#   HOST     a loopback address whose ports 5671 and 8883 are free; default 127.0.0.1
#
# Spark 3.3 needs a JDK from version 11 to 17.
set -eu
# Keep the test node out of the user's list of running nodes.
export GEMELLO_NODES_DIR=

here=$(cd "$(dirname "$0")" && pwd)
gemello=${GEMELLO:-$here/../../bin/gemello}
host=${HOST:-127.0.0.1}
for tool in mvn javac keytool python3; do
	command -v $tool >/dev/null || { echo "skip spark: $tool is not installed"; exit 0; }
done
javac -version 2>&1 | grep -q '^javac 1[1-7]' || { echo "skip spark: the JDK is not a version from 11 to 17"; exit 0; }

work=$(mktemp -d)
pid=
# shellcheck disable=SC2317 # the trap calls it
finish() {
	status=$?
	trap - EXIT INT TERM
	[ -z "$pid" ] || { kill "$pid" 2>/dev/null && wait "$pid" 2>/dev/null; } || true
	[ $status = 0 ] || tail -n 40 "$work"/*.log >&2
	rm -rf "$work"
	exit $status
}
trap finish EXIT
trap 'exit 130' INT TERM

# await WHAT COMMAND... repeats a command until it succeeds.
await() {
	what=$1 tries=600
	shift
	until "$@"; do
		tries=$((tries - 1))
		if [ $tries = 0 ] || ! kill -0 "$pid" 2>/dev/null; then
			echo "FAIL spark: gave up waiting for $what" >&2
			exit 1
		fi
		sleep 0.1
	done
}

start_node() {
	rm -f "$work/hub/run.json"
	"$gemello" serve --data "$work/hub" --hostnames "$host" --listeners.https= --listeners.admin "$host:0" \
		--log.listen "$host:0" --log.partitions 4 >>"$work/node.log" 2>&1 &
	pid=$!
	await "the node" grep -qs '"pid"' "$work/hub/run.json"
}

# committed N succeeds if the events topic has N telemetry messages.
committed() {
	[ "$("$gemello" tail gemello.events --data "$work/hub" --from start --follow=false --values | grep -c '^{"n":')" = "$1" ]
}

# send_and_count FIRST LAST sends more messages, and checks that both queries count LAST events.
send_and_count() {
	python3 "$here/spark/send.py" "$gemello" "$work/hub" "$1" "$2"
	await "$2 events" committed "$2"
	EVENTS=$("$gemello" connection-string --data "$work/hub" --events) SPARK_LOCAL_IP=127.0.0.1 \
		java -Xmx1g -XX:TieredStopAtLevel=1 --add-opens java.base/sun.nio.ch=ALL-UNNAMED --add-opens java.base/java.nio=ALL-UNNAMED \
		-Djavax.net.ssl.trustStore="$work/trust.p12" -Djavax.net.ssl.trustStorePassword=changeit \
		-cp "$work/classes:$(cat "$work/classpath")" Count "$work/spark" >"$work/counts" 2>"$work/spark.log"
	for query in batch stream; do
		grep -x "$query: $2 events, $2 distinct" "$work/counts" ||
			{ echo "FAIL spark: want $2 events from the $query query, got: $(cat "$work/counts")" >&2; exit 1; }
	done
}

mvn -q -B -f "$here/spark/pom.xml" dependency:build-classpath -Dmdep.outputFile="$work/classpath" >"$work/maven.log" 2>&1
javac -proc:none -d "$work/classes" -cp "$(cat "$work/classpath")" "$here/spark/Count.java"
start_node
keytool -importcert -noprompt -file "$work/hub/pki/ca.pem" -keystore "$work/trust.p12" -storepass changeit 2>"$work/keytool.log"
send_and_count 0 6000
kill -9 "$pid"
wait "$pid" 2>/dev/null || true
start_node
send_and_count 6000 10000
echo "ok spark"
