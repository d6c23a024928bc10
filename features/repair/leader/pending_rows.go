package leader

import (
	"slices"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/past/recompute"
)

// pendingRows has copies of the rows for one commit. The next commit uses the same memory, because a large repair
// would otherwise spend a tenth of its time on allocations.
type pendingRows struct {
	records []eventlog.Record
	bytes   int // as the log counts them

	// The records point into these, or into the arrays that they have outgrown.
	headers []eventlog.Header
	text    []byte
}

func (p *pendingRows) add(c *recompute.Change) {
	first := len(p.headers)
	for _, h := range c.Headers {
		p.headers = append(p.headers, eventlog.Header{Key: h.Key, Value: p.copyOf(h.Value)})
	}

	// The key selects the partition, as for live rows.
	row := eventlog.Record{Topic: c.Topic, Partition: -1, Key: p.copyOf(c.Key), Value: p.copyOf(c.Value)}
	row.Headers = slices.Clip(p.headers[first:])

	p.records = append(p.records, row)
	p.bytes += eventlog.RecordBytes(&row)
}

func (p *pendingRows) copyOf(text []byte) []byte {
	if len(text) == 0 { // the log tells an empty key from a missing key
		return slices.Clone(text)
	}

	first := len(p.text)
	p.text = append(p.text, text...)
	return slices.Clip(p.text[first:])
}

// reset forgets the rows, which the log must have committed.
func (p *pendingRows) reset() {
	*p = pendingRows{records: p.records[:0], headers: p.headers[:0], text: p.text[:0]}
}
