package pipelines

import (
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// reader is what a record needs of a leaf. A pipeline embeds the reader of its first leaf, so that a
// record reaches its stage without a visit to the node. A self-join has further leaves, whose readers
// take that place in turn. On the shuffle topic, the reader stands for the first node.
type reader struct {
	env    *sql.Env     // of the record at hand
	direct stage.Direct // the node's stage, if that takes records or partial results
	input  *sql.Query   // gives group keys and arguments: query, or one that gives the same
	keyAt  int          // index among the group keys of the partition key, -1: none

	query  *sql.Query
	node   *node
	writes bool // it is a projection that writes the output
}

func (p *pipeline) newReader(n *node) reader {
	q := n.query
	return reader{input: q, keyAt: q.PartitionKeyIndex(), query: q, node: n, writes: q.Window == nil && n.next == nil && p.sender == nil}
}

// takeRecord gives a record that has its time to the leaf whose reader is in place.
func (p *pipeline) takeRecord(r *partition.Record, over []byte, event, ts windows.Tick, before *windows.Clocks) error {
	p.env.Timestamp = ts
	if p.query.Applies() {
		return p.takeEach(r, over, event, ts, before)
	}
	return p.take(r, over, event, ts, before)
}

// takeOthers gives a record to the leaves after the first.
func (p *pipeline) takeOthers(r *partition.Record, over []byte, event, ts windows.Tick, before *windows.Clocks) (err error) {
	first := p.reader
	for i := 0; i < len(p.others) && err == nil; i++ {
		p.reader = p.others[i]
		err = p.takeRecord(r, over, event, ts, before)
	}
	p.reader = first
	return err
}

// carry computes the record key and the columns of a leaf that feeds an operator into the core's
// scratch space. It reports false if the record has become a dead letter.
func (p *pipeline) carry(r *partition.Record) bool {
	c := p.core
	c.groupKey = p.query.AppendRowKey(c.groupKey[:0], p.env)
	c.args = p.query.AppendValues(c.args[:0], p.env)
	return p.valid(r)
}

// feed passes on a row of a record. element tells apart the rows that APPLY makes of one event.
func (p *pipeline) feed(r *partition.Record, element int, ts windows.Tick, key []byte, values []windows.Value) error {
	n, origin := p.node, p.core.o.Partition
	row := &n.out
	row.Time, row.Origin, row.RecordKey, row.Values = ts, origin, key, values
	// The events of one record can take different paths, so only the offset can restore their order.
	row.Offset = sql.EventOffset(r.Offset, r.Event)
	row.ID = stage.MixID(stage.MixID(uint64(r.Offset), uint64(origin)), uint64(r.Event)<<32|uint64(element))
	if p.duty != nil && !p.takesRetimed(r.Offset, row) {
		return nil
	}
	return n.begin(row)
}

// eachEnv visits every environment in which the pipeline evaluates expressions.
func (p *pipeline) eachEnv(visit func(*sql.Env)) {
	visit(p.env)
	for i := range p.others {
		visit(p.others[i].env)
	}
	for _, n := range p.nodes {
		if visit(n.results); n.env != nil {
			visit(n.env)
		}
	}
}
