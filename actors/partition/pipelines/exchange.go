package pipelines

import (
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// exchange sends rows to the partition of the shuffle topic that owns their key. Joins, analytic
// functions and sessions need it, because they have no partial results that could be merged.
//
// Rows are collected for each partition and sent in batches, because a record of the log costs more
// than a row. Each commit sends the rest, and then the watermark (see shuffle.go).
//
// # Invariants
//
//   - A row comes before every later watermark of its sender, in each partition of the topic.
//   - The rows and their order follow from the records and the journal. Only the boundaries of
//     the batches depend on when commits happen, and no receiver can observe those.
type exchange struct {
	keys    int // leading columns that decide the partition; negative: any partition will do
	batches []rowBatch
	key     []byte

	row, received stage.Row           // scratch space
	objects       *windows.ObjectPool // for the records in the rows of an actor
}

// rowBatch holds the rows that wait for one partition.
type rowBatch struct {
	rows   []byte
	newest windows.Tick
}

// batchBytes is the size at which a batch is sent before the commit. With a row of MaxRow on top, a
// batch still fits a record.
const batchBytes = 32 << 10

// sendRow adds a row to the batch of its partition.
func (p *pipeline) sendRow(row *stage.Row) {
	c, x := p.core, &p.exchange
	p.idling.sent = max(p.idling.sent, row.Time)
	p.handed++
	if c.suppressed {
		return
	}
	key := row.RecordKey
	if x.keys >= 0 {
		x.key = p.segment.to.nodes[0].AppendOperatorKey(x.key[:0], row.Values[:x.keys])
		key = x.key
	}
	if len(x.batches) == 0 {
		x.batches = make([]rowBatch, p.shuffleWidth())
	}
	to := int32(stage.Hash(key) % uint64(len(x.batches)))
	b := &x.batches[to]
	from := len(b.rows)
	x.row = *row
	x.row.Key = nil // the receiver derives it from the columns
	b.rows = rowstore.AppendRow(b.rows, &x.row)
	if size := len(b.rows) - from; size > c.o.MaxRow {
		b.rows = b.rows[:from]
		p.rowError(remark.Failed, row.Time, true, row.RecordKey, fmt.Sprintf(
			"the row has %d bytes, and at most %d can be sent to another partition; select fewer or shorter columns", size, c.o.MaxRow))
		return
	}
	if !c.pieces.admit(&p.tally, len(b.rows)-from) {
		b.rows = b.rows[:from]
		return
	}
	p.wrote()
	if from == 0 || row.Time > b.newest {
		b.newest = row.Time
	}
	if len(b.rows) >= batchBytes {
		p.sendBatch(to)
	}
}

// sendBatches sends all rows that wait.
func (p *pipeline) sendBatches() {
	for to := range p.exchange.batches {
		if b := &p.exchange.batches[to]; len(b.rows) > 0 {
			p.sendBatch(int32(to))
		} else {
			b.rows = nil // an idle pipeline keeps no buffers
		}
	}
}

func (p *pipeline) sendBatch(to int32) {
	e, b := p.core.effects, &p.exchange.batches[to]
	s := p.shuffled(shuffleRows, b.newest)
	s.partial = b.rows
	topic, room := e.Topic(p.shuffleTopic()), e.Room()
	e.Done(topic, s.append(room), len(room), len(room))
	e.Place(to)
	// If a function runs away, its step goes back to the rows that waited before: see stepLog.batches.
	if b.rows = b.rows[:0]; cap(b.rows) > 4*batchBytes || p.calls != nil && p.calls.step.running {
		b.rows = nil
	}
}

// receive gives a batch of rows to the pipeline's operator.
func (p *pipeline) receive(s *shuffled, r *partition.Record) error {
	if p.untracked() {
		return p.tracked(func() error { return p.receive(s, r) })
	}
	n, row := p.node, &p.exchange.received
	inputs := n.query.Inputs
	if len(inputs) == 0 {
		p.refuse(r, partition.ReasonMalformed, "the record has rows, but the pipeline expects partial results")
		return nil
	}
	if p.exchange.objects == nil && n.query.Actor() != nil {
		p.exchange.objects = new(windows.ObjectPool)
	}
	from := inputs[int(s.from)%len(inputs)]
	p.horizon.note(p, r.Offset, s.time, p.timeline.Clocks())
	watermark, late, oldest := p.timeline.Watermark(nil), 0, s.time
	for rest := s.partial; len(rest) > 0; {
		var err error
		if rest, err = rowstore.DecodePooledRow(rest, row, p.exchange.objects); err != nil || len(row.Values) != len(from.Query.Columns) {
			p.refuse(r, partition.ReasonMalformed, "cannot decode a row that another partition has sent")
			break
		}
		p.figures.Work++
		if row.Time < watermark {
			late++
			oldest = min(oldest, row.Time)
		} else if err := n.take(from.Side, row); err != nil {
			return err
		}
	}
	clear(row.Values) // they refer to the record
	p.exchange.objects.Reset()
	if late > 0 {
		p.lateShuffled(s, r, oldest, fmt.Sprintf("%d rows from source partition %d arrived after the watermark had passed them", late, int(s.from)/len(inputs)))
	}
	return nil
}
