package recovery

import "github.com/gemello/gemello/persistence/eventlog"

// reportHeader holds a report in version 1. A version that earlier readers cannot use gets
// another header.
const reportHeader = "report.1"

// ReportKey returns the key under which the processes of a hub publish their reports in the
// checkpoints topic. All use the same key: their reports then have one order, and compaction
// leaves nothing of processes that have ended. No core has this name.
func ReportKey(hub string) string { return hub + ".reports" }

// ReportRecord returns the record with which a process publishes a report. Its value is a valid
// checkpoint of a core that does not exist, so nodes that know no reports skip the record
// without an error. docs/internals/formats/reports.md has the bytes.
func ReportRecord(hub, process string, report []byte) *eventlog.Record {
	key := ReportKey(hub)
	return &eventlog.Record{
		Topic: eventlog.NamesOf(hub).Checkpoints, Key: []byte(key), Value: AppendCheckpoint(nil, &Checkpoint{Core: key, Node: process}),
		Headers: []eventlog.Header{{Key: reportHeader, Value: report}},
	}
}

// ReportOf returns the report in a record; nil if it has none that this release reads.
func ReportOf(r *eventlog.Record) []byte {
	for _, h := range r.Headers {
		if h.Key == reportHeader {
			return h.Value
		}
	}
	return nil
}
