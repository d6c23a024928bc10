package sql

// Waiting tells "gemello pipeline why" how the rows of a node wait for the watermark.
type Waiting struct {
	Kind WaitKind
	// NothingPending says that no row is waiting. It is a sentence without the final period.
	NothingPending string
	// NoRow is a clause that says why a closed window may have produced no row.
	NoRow string
	// Keys lists the node's keys that are enough to find a waiting row. Nil means all keys.
	Keys []int
}

// WaitKind says what the rows of a node wait for.
type WaitKind uint8

// The kinds of waiting. Among the nodes of a query, a node with the greatest kind is explained.
const (
	// NoWait means that the node has nothing to explain.
	NoWait WaitKind = iota
	// WaitsForOrder means that rows wait only until they can be sorted by time.
	WaitsForOrder
	// WaitsForEnd means that rows wait for the end of a window, or of a left join's time range.
	WaitsForEnd
)

// Waiting describes how the rows of the node wait for the watermark.
func (q *Query) Waiting() Waiting {
	switch {
	case q.Operator != nil:
		return q.Operator.waiting()
	case q.Window != nil:
		return Waiting{Kind: WaitsForEnd, NoRow: "the window had no matching record"}
	}
	return Waiting{}
}
