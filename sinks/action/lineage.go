package action

import (
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sinks"
)

const (
	// loopPause is how long a row in a loop waits after it was written.
	loopPause = 5 * time.Second
	// maxTraced is the number of rows in each of the two generations of a lineage.
	maxTraced = 10_000
)

// lineage finds the rows that a sink has caused itself.
//
// The request ID of an action names its row. The twin change event carries that ID, and queries pass
// the ID on in [device.HeaderCause]. The depth of a row is the number of the sink's own actions that
// led to the row, one after the other. A row with a depth of loopRows or more is in a loop.
//
// The ordinary rate limit does not slow such a loop, because one round takes two commits. A lower
// limit would also slow a query that answers the changes of a busy device, whereas each of those
// changes starts again at depth 0.
type lineage struct{ newer, older map[string]int } // depth by request ID

// trace remembers a row, and delays the row if it is in a loop.
func (l *lineage) trace(r *row, record *sinks.Record) {
	depth := 0
	for _, h := range record.Headers {
		if h.Key != device.HeaderCause {
			continue
		}
		if d, own := l.depthOf(string(h.Value)); own {
			depth = min(d+1, loopRows)
		}
	}
	if l.newer == nil || len(l.newer) >= maxTraced {
		l.newer, l.older = map[string]int{}, l.newer
	}
	l.newer[r.action.Audit.RequestID] = depth
	if depth == loopRows { // the pause must not make the row too old
		r.notBefore = record.Timestamp.Add(min(loopPause, r.action.Deadline.Sub(record.Timestamp)/2))
	}
}

func (l *lineage) depthOf(requestID string) (depth int, found bool) {
	if depth, found = l.newer[requestID]; !found {
		depth, found = l.older[requestID]
	}
	return depth, found
}
