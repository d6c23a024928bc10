package pipelines

import (
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// Touch tells the core the keys of the records that come next, at most
// windows.TouchKeys of them, so that it can bring their state nearer. It changes
// nothing.
func (c *Core) Touch(keys [][]byte) {
	if c.twins.table != nil {
		c.twins.table.Touch(keys)
	}
	var tuples [windows.TouchKeys][]byte
	n := min(len(keys), len(tuples))
	for _, p := range c.sharing.alone {
		if p.op == nil || p.suspended || p.keyAt != 0 || len(p.query.Keys) != 1 {
			continue
		}
		if tuples[0] == nil {
			b := c.tuples[:0]
			for _, k := range keys[:n] {
				b = windows.AppendTuple(b, windows.StringOf(partition.Text(k)))
			}
			c.tuples = b
			for i := range n {
				size := tupleSize(keys[i])
				if size > len(b) {
					return
				}
				tuples[i], b = b[:size:size], b[size:]
			}
		}
		p.op.Touch(tuples[:n])
	}
}

// tupleSize is the length of the tuple of a string without zero bytes: tag,
// text, end. For one with zero bytes it is wrong, and so is what Touch reads.
func tupleSize(key []byte) int { return len(key) + 2 }
