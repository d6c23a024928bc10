package pipelines

import (
	"fmt"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// burst is what the windows of a pipeline have given in one step of the watermark.
//
// A record is in as many rows as its windows overlap, and one step of the watermark can close all
// of them at once. With a long text in MAX or TopOne, one message would
// then give gigabytes. So once a step has given more than a record may give, a group whose row is
// too large to repeat in all of its windows is left out of the rest of that step, with a dead letter.
//
// Why not refuse such a record when it comes: as long as windows close one by one, their rows are
// harmless, however large they are in all.
type burst struct {
	position  int64 // with watermark, it tells steps apart
	watermark windows.Tick
	bytes     int
	omitted   map[string]bool // group keys
}

const (
	// maxRepeated bounds the size of a row times the overlap of its windows, within a burst.
	maxRepeated = 128 << 20
	// harmlessOverlap is the overlap up to which no row that fits a topic exceeds maxRepeated.
	harmlessOverlap = maxRepeated / jsontext.MaxPayload
)

// writeOverlapping writes a row of windows that overlap more than harmlessOverlap.
func (p *pipeline) writeOverlapping(q *sql.Query, env *sql.Env, res *windows.Result) error {
	b, step := &p.burst, p.core.pieces
	if w := p.timeline.Watermark(nil); b.position != p.core.position || b.watermark != w {
		*b = burst{position: p.core.position, watermark: w}
	}
	if b.omitted[string(res.Key)] {
		p.figures.RowErrors++
		return nil
	}
	before := step.bytes
	if err := p.write(q, env, res); err != nil {
		return err
	}
	size, limit := step.bytes-before, maxRepeated/q.Overlap()
	if b.bytes += size; b.bytes <= q.MaxOutput() || size <= limit {
		return nil
	}
	if b.omitted == nil {
		b.omitted = map[string]bool{}
	}
	b.omitted[string(res.Key)] = true
	p.windowError(q, env, res, fmt.Sprintf("the rows of this group are omitted from the later windows that close at the same time, because "+
		"the row has %d bytes and the limit is %d for windows that overlap %d times; select shorter columns or use a longer hop", size, limit, q.Overlap()))
	return nil
}
