package postgres

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// A version decides between the rows that have one key in the table.
//
// The user chooses that key, so it need not be a row's identity. An hourly and a daily row share a key
// at midnight, all windows of a device share the key deviceId, and two pipelines may fill different
// columns of one row. So a greater number wins only within one query and time.
type version struct {
	revision int64 // the header rev, or revisionColumn
	labelled bool  // the other fields are set

	identity
	number     uint64
	incomplete bool

	// The table does not store these fields.
	repaired, withdrawn, rewritten bool
	shape                          uint32
}

// identity is that of rowid.Label in a fixed size.
type identity struct {
	query      uint64 // branch and writer
	group      uint64 // a hash
	start, end windows.Tick
}

// versionOf returns the version of a record.
func versionOf(r *sinks.Record) (v version) {
	revision, header := eventlog.HeaderValue(r, "rev"), eventlog.HeaderValue(r, rowid.Header)
	if revision == nil && header == nil {
		return v
	}
	// A device can set the header rev of its message, but only a query writes revisions.
	if sender := rows.SenderOf(r.Headers); sender.IsDevice() {
		return v
	}
	if revision != nil {
		v.revision, _ = strconv.ParseInt(string(revision), 10, 64) // anything else is revision 0
	}
	if l, err := rowid.Parse(header, r.Key); err == nil {
		v.labelled, v.number, v.incomplete = true, l.Version, l.Incomplete
		v.identity = identity{uint64(l.Branch)<<32 | uint64(l.Writer), uint64(hash(string(l.Group))), l.Start, l.End}
		v.repaired, v.withdrawn, v.rewritten, v.shape = l.Repaired, l.Withdrawn, l.Rewritten, l.Shape
	}
	return v
}

// replaces reports whether a labelled row replaces or withdraws an earlier labelled row with the same key.
func (v *version) replaces(earlier *version) bool {
	switch {
	case v.identity == earlier.identity:
		return v.rank().Replaces(earlier.rank())
	case v.withdrawn:
		return false
	case v.query == earlier.query && (v.start == earlier.start || v.end == earlier.end):
		return v.number >= earlier.number
	}
	return !v.repaired || v.start >= earlier.start || v.end >= earlier.end
}

// rank leaves out the part, because the table has no room for partial rows beside each other.
func (v *version) rank() rowid.Rank { return rowid.Rank{Version: v.number, Incomplete: v.incomplete} }

// text returns the value of labelColumn: the identity, a slash, and a rank that can be compared as text.
func (v *version) text() []byte {
	complete := 1
	if v.incomplete {
		complete = 0
	}
	return fmt.Appendf(nil, "1.%x.%x.%x.%x/%d.%016x", v.query, v.group, uint64(v.start), uint64(v.end), complete, v.number)
}

// storedVersion returns the version of a row in the table, given its revisionColumn and its labelColumn.
func storedVersion(revision, label string) (v version) {
	v.revision, _ = strconv.ParseInt(revision, 10, 64) // NULL is revision 0
	var numbers []uint64
	for field := range strings.FieldsFuncSeq(label, func(r rune) bool { return r == '.' || r == '/' }) {
		n, err := strconv.ParseUint(field, 16, 64)
		if err != nil {
			return v
		}
		numbers = append(numbers, n)
	}
	if len(numbers) == 7 && numbers[0] == 1 {
		v.identity = identity{numbers[1], numbers[2], windows.Tick(numbers[3]), windows.Tick(numbers[4])}
		v.labelled, v.incomplete, v.number = true, numbers[5] == 0, numbers[6]
	}
	return v
}
