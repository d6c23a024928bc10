package amqp

import (
	"container/heap"
	"time"
)

// expiries is a heap of the sessions of a connection whose credentials expire, earliest first. It lets
// the check that runs every second skip all sessions that are still valid.
type expiries []*deviceSession

// set records when a session expires. The zero time removes the session.
func (e *expiries) set(d *deviceSession, at time.Time) {
	if d.heapPosition > 0 {
		heap.Remove(e, int(d.heapPosition)-1)
	}
	if !at.IsZero() {
		d.expires = at.UnixMilli()
		heap.Push(e, d)
	}
}

// takeDue removes and returns a session that has expired, or returns nil.
func (e *expiries) takeDue(now time.Time) *deviceSession {
	if len(*e) == 0 || (*e)[0].expires > now.UnixMilli() {
		return nil
	}
	return heap.Pop(e).(*deviceSession)
}

func (e *expiries) Len() int           { return len(*e) }
func (e *expiries) Less(i, j int) bool { return (*e)[i].expires < (*e)[j].expires }

func (e *expiries) Swap(i, j int) {
	all := *e
	all[i], all[j] = all[j], all[i]
	all[i].heapPosition, all[j].heapPosition = int32(i+1), int32(j+1)
}

func (e *expiries) Push(x any) {
	d := x.(*deviceSession)
	*e = append(*e, d)
	d.heapPosition = int32(len(*e))
}

func (e *expiries) Pop() any {
	last := len(*e) - 1
	d := (*e)[last]
	(*e)[last], d.heapPosition = nil, 0
	*e = (*e)[:last]
	return d
}
