#!/bin/sh
# Runs one job on Flink, from Kafka to Kafka and exactly once. "gemello bench nexmark --flink" and
# "gemello bench actors --flink" call this script. It needs Java 17 and Maven.
#
#   run.sh --build                      builds the job, so that no run pays for that
#   run.sh QUERY BROKERS IN OUT DIR     runs nexmark/QUERY.sql, with its state in DIR
#   run.sh counter BROKERS IN OUT DIR BACKEND RECORDS RENEW GRACE_MS
#                                       runs the keyed function of Counter.java
set -eu
here=$(cd "$(dirname "$0")" && pwd)
if [ "$1" = --build ]; then
	cd "$here"
	exec mvn -q -B package
fi
query=$1 brokers=$2 in=$3 out=$4 dir=$5

run() {
	exec java -Xmx3g --add-opens=java.base/java.util=ALL-UNNAMED --add-opens=java.base/java.lang=ALL-UNNAMED \
		-Djava.io.tmpdir="$dir" -Dorg.slf4j.simpleLogger.defaultLogLevel=error \
		-cp "$here/target/classes:$here/target/lib/*" "$@"
}

if [ "$query" = counter ]; then
	shift
	run peer.Counter "$@"
fi

# The first line of a query's file is a comment with the columns of its rows.
columns=$(sed -n '1s/^-- //p' "$here/nexmark/$query.sql")
{
	sed "s|@BROKERS@|$brokers|; s|@IN@|$in|; s|@OUT@|$out|g; s|@COLUMNS@|$columns|" "$here/nexmark/tables.sql"
	sed 1d "$here/nexmark/$query.sql"
} >"$dir/script.sql"

run peer.RunScript "$dir/script.sql" "$dir/checkpoints"
