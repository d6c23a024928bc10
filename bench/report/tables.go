package main

import (
	"fmt"
	"slices"
	"strings"
)

// comparison is a figure of gemello and the same figure of a peer.
type comparison struct {
	label        string
	ours, theirs rounds
}

func (c comparison) ratios() rounds { return c.ours.over(c.theirs) }

// versus compares the lines whose names have gemello and a peer in place of %s.
func (r *results) versus(label, name, peer, unit string, factor float64) comparison {
	of := func(who string) rounds { return r.rounds(fmt.Sprintf(name, who), unit).times(factor) }
	return comparison{label, of("gemello"), of(peer)}
}

func comparisonTable(peer string, all ...comparison) string {
	rows := [][]any{row("", "gemello", strings.ToUpper(peer[:1])+peer[1:], "gemello ÷ "+peer)}
	for _, c := range all {
		rows = append(rows, row(c.label, c.ours, c.theirs, c.ratios()))
	}
	return table(rows...)
}

// spanOf returns the range of the ratios of all rounds.
func spanOf(all ...comparison) string {
	var ratios rounds
	for _, c := range all {
		ratios = append(ratios, c.ratios()...)
	}
	return ratios.span()
}

// tables returns the Markdown of all tables by name.
func (r *results) tables() map[string]string {
	mosquitto := func(label, name, unit string, factor float64) comparison {
		return r.versus(label, name, "mosquitto", unit, factor)
	}
	const steady, pubsub = "Everyday/server=%s/.*/rate=", "PubSub/workload=%s/server=%%s/.*"
	var (
		rate    = mosquitto("Thousands of messages per second", "MQTTPublish/server=%s/conns=200/window=20", "msgs/s", 1e-3)
		quiet   = mosquitto("200 messages per second: CPU, in percent of one core", steady+"200", "cpu-%", 1)
		day     = mosquitto("2,000 messages per second: CPU, in percent of one core", steady+"2000", "cpu-%", 1)
		fanIn   = mosquitto("200 publishers, one subscriber: thousands of messages per second", fmt.Sprintf(pubsub, "fan-in"), "msgs/s", 1e-3)
		nexmark = r.nexmark()
		queries = r.queries()
		rocksDB = r.actors("RocksDB", "rocksdb")
		heap    = r.actors("Java's heap", "hashmap")
		mean    = r.rounds("History/.*/ordinary/ratio", "mean")
		worst   = r.rounds("History/.*/ordinary/ratio", "worst")
		meters  = r.meters()
	)
	return map[string]string{
		"build": table(row("Machine", "Build"), row(r.machine, "The release build of "+r.build)),
		"mqtt":  comparisonTable("Mosquitto", rate, mosquitto("Median latency of a single message, in µs", "MQTTPublish/server=%s/conns=1/window=1", "p50-µs", 1)),
		"everyday": comparisonTable("Mosquitto",
			quiet, day,
			mosquitto("2,000 messages per second: PUBACK latency, 99th percentile, in ms", steady+"2000", "puback-p99-ms", 1)),
		"pubsub": comparisonTable("Mosquitto", fanIn,
			mosquitto("One publisher, 1,000 subscribers: thousands of deliveries per second", fmt.Sprintf(pubsub, "fan-out"), "msgs/s", 1e-3),
			mosquitto("Latency at an even 2,000 messages per second, 99th percentile, in ms", fmt.Sprintf(pubsub, "latency"), "p99-ms", 1)),
		"hopping":  comparisonTable("baseline", r.window("10 s tumbling window", "10s", "10s"), r.window("60 s window every 5 s", "1m0s", "5s")),
		"nexmark":  comparisonTable("Flink", nexmark...),
		"actors":   comparisonTable("Flink", rocksDB, heap),
		"ordinary": table(row("CPU time", "gemello ÷ DuckDB"), row("Geometric mean of the queries", mean), row("The worst query", worst)),
		"history":  comparisonTable("DuckDB", append(slices.Clone(queries), r.history("One device's messages, in ms", "device-ms"))...),
		"meters":   meters.table() + r.origin("meters"), "years": r.years() + r.origin("years"),
		"scale": r.scale(), "sizing": r.sizing(), "twin": r.twins(), "takeover": r.takeover(),
		"headlines": table(row("Workload", "Compared with", "Result"),
			row("MQTT messages per second, each synced to disk", "Mosquitto, which stores nothing", spanOf(rate)+" times as many"),
			row("Messages per second from 200 publishers to a subscriber, each synced to disk", "Mosquitto, which stores nothing", spanOf(fanIn)+" times as many"),
			row("CPU for an even 200 messages per second, with one window", "Mosquitto, which stores nothing", spanOf(quiet)+" times as much"),
			row("CPU for an even 2,000 messages per second, with one window", "Mosquitto, which stores nothing", spanOf(day)+" times as much"),
			row("CPU for four NEXMark queries with windows or joins, exactly once", "Flink SQL, including the JVM's warm-up", spanOf(nexmark...)+" times as much"),
			row("CPU for an actor with state and a timer, exactly once", "Flink's keyed function, after the JVM's warm-up",
				spanOf(rocksDB)+" times as much as with RocksDB, and "+spanOf(heap)+" times as much as with all state in memory"),
			row("CPU for twenty ordinary SQL queries over 10 million past readings", "DuckDB, over a Parquet file with typed columns",
				mean.span()+" times as much on average, and "+worst.span()+" times for the worst query"),
			row("CPU for three SQL queries of a dashboard over 10 million past readings", "DuckDB, over a Parquet file with typed columns", spanOf(queries...)+" times as much"),
			row("CPU for eight SQL queries over meters and their hourly results", "DuckDB, over Parquet files with typed columns", meters.headline())),
	}
}

func (r *results) window(label, size, hop string) comparison {
	window := "/size=" + size + "/hop=" + hop
	return comparison{label + ": CPU seconds per million records", r.rounds("Hopping"+window, "cpu-s/M"), r.rounds("HoppingFloor"+window, "cpu-s/M")}
}

func (r *results) nexmark() (all []comparison) {
	for _, q := range [][2]string{{"5", "a hopping window"}, {"8", "a join"}, {"11", "sessions"}, {"15", "distinct counts"}} {
		cpu := func(unit string) rounds { return r.rounds("NEXMark/q"+q[0], unit).times(1e-3) }
		all = append(all, comparison{fmt.Sprintf("Query %s, %s: CPU per event, in µs", q[0], q[1]), cpu("cpu-ns/event"), cpu("flink-cpu-ns/event")})
	}
	return all
}

func (r *results) actors(place, backend string) comparison {
	label := "CPU per record, in µs, with Flink's state in " + place
	return comparison{label, r.rounds("Actors/.*", "cpu-s/M"), r.rounds("FlinkKeyedFunction/.*/state="+backend, "cpu-s/M")}
}

func (r *results) history(label, unit string) comparison {
	return r.versus(label, "History/.*/engine=%s", "duckdb", unit, 1)
}

func (r *results) queries() []comparison {
	return []comparison{
		r.history("CPU seconds for the ten hottest devices", "hottest-cpu-s"),
		r.history("CPU seconds for hourly averages", "hourly-cpu-s"),
		r.history("CPU seconds for a filter", "filter-cpu-s"),
	}
}

func (r *results) twins() string {
	workload := func(label, name, unit string) []any {
		return row(label, r.rounds(name+"/.*", unit).times(1e-3), r.rounds(name+"/.*", "server-cpu-s/M"), r.rounds(name+"Paced/.*", "p99-µs").times(1e-3))
	}
	return table(row("Workload", "Thousands per second", "CPU per request, in µs", "99th percentile of latency at 5,000 per second, in ms"),
		workload("Updates of reported properties (200 bytes) from 1,000 devices", "TwinReported", "patches/s"),
		workload("Twin reads over REST", "TwinRead", "reads/s"))
}

func (r *results) takeover() string {
	until := func(label, of string) []any {
		return row(label, r.rounds("Takeover/.*/of="+of, "p50-s"), r.rounds("Takeover/.*/of="+of, "greatest-s"))
	}
	return table(row("Seconds from the kill until", "Median", "Longest"), until("a twin update succeeds again", "patch"), until("a new result row is committed", "row"))
}

func (r *results) scale() string {
	of := func(phase, unit string) rounds { return r.rounds("Scale"+phase+"/devices=1000000", unit) }
	latency := func(label, phase string) []any {
		return row(label, of(phase, "p50-ms"), of(phase, "p99-ms"), of(phase, "max-ms"))
	}
	return table(row("Measurement", "Result"),
		row("Time to connect all devices, in seconds", of("Connect", "s")),
		row("CPU per message, in µs", of("Load", "cpu-µs/msg")),
		row("Garbage collection's share of that CPU time, in percent", of("Load", "gc-share-%")),
		row("Resident memory per connected device, in KiB", of("Memory", "rss-KiB/device")),
		row("Heap objects per connected device", of("Memory", "objects/device"))) + "\n" +
		table(row("Latency over ten minutes, in ms", "Median", "99th percentile", "Longest"),
			latency("Acknowledgement of a message", "Acknowledgement"), latency("Twin update", "TwinUpdate"), latency("Direct method", "Method"))
}

func (r *results) sizing() string {
	const gigabytesPerDay, storedBytes = 24 * 60 * 60 / 1e9, 200
	rows := [][]any{{"Devices"}, {"CPU cores in use"}, {"Peak resident memory, in MiB"}, {"Written to disk per day, in GB"}, {"Estimated growth of the log per day, in GB"}}
	for _, devices := range []float64{1e3, 1e5, 1e6} {
		of := func(phase, unit string) rounds {
			return r.rounds(fmt.Sprintf("Scale%s/devices=%.0f", phase, devices), unit)
		}
		daily := devices / 60 * gigabytesPerDay // for each byte of a message
		column := []rounds{{devices}, of("Load", "cpu-%").times(0.01), of("Memory", "peak-rss-MiB"), of("Load", "written-B/msg").times(daily), {storedBytes * daily}}
		for i, cell := range column {
			rows[i] = append(rows[i], cell)
		}
	}
	return table(rows...)
}
