package pipelines

import "github.com/gemello/gemello/windows"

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
			for i, k := range keys[:n] {
				from := len(b)
				b = windows.AppendTouchKey(b, k)
				tuples[i] = b[from:]
			}
			c.tuples = b
		}
		p.op.Touch(tuples[:n])
	}
}
