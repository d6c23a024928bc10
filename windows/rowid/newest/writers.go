package newest

import (
	"encoding/binary"
	"slices"
)

// A pipeline that is applied again under another name writes its rows a second time, with other identities.
// Two pipelines may also share a topic on purpose, so all their rows remain, with a warning.

// identifyByGroup appends the time and the group of a row that remains in the table.
func (r *resolver) identifyByGroup(dst []byte, record *Record) (identity []byte, end int64) {
	if !record.Labeled || record.Label.Loose || record.Outside || r.Hides(record.Place) {
		return dst, 0
	}
	l := &record.Label
	return append(binary.BigEndian.AppendUint64(dst, uint64(l.End)), l.Group...), l.End.Millis()
}

// compareWriters notes whether the rows of one group and time come from several pipelines.
func (r *resolver) compareWriters(rows []entry) []entry {
	if slices.ContainsFunc(rows, func(e entry) bool { return e.writer != rows[0].writer }) {
		r.Doubled++
	}
	return rows[:1]
}
