package admission

import (
	"container/list"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest/https"
)

const (
	maxUploads = 10 // open ones of a device (azure-iot-wire 3.1)
	// allUploads bounds the open uploads of all devices that this process knows, and, apart from
	// them, the ended ones.
	allUploads = 200_000
)

// upload is one that was begun or ended here.
type upload struct {
	id      [16]byte // begins the correlation id
	device  string   // a copy: a part of the request's path would keep all of the path in memory
	expires time.Time
}

// uploadBook is what a process remembers of uploads: the open ones, to limit them, and the ended
// ones, so that a correlation id is used once.
//
// Ended uploads never keep a device from beginning another. When there are too many, the oldest are
// forgotten; the worst outcome is a second notice of a file, as on another node or after a restart.
type uploadBook struct {
	mu       sync.Mutex // guards the following
	open     uploadQueue
	ended    uploadQueue
	byDevice map[string][][16]byte // the ids in open
}

// uploadQueue holds uploads in the order in which they were added.
type uploadQueue struct {
	order list.List
	byID  map[[16]byte]*list.Element
}

func (q *uploadQueue) add(u upload) {
	if q.byID == nil {
		q.byID = make(map[[16]byte]*list.Element)
	}
	q.byID[u.id] = q.order.PushBack(u)
}

func (q *uploadQueue) remove(id [16]byte) {
	if e := q.byID[id]; e != nil {
		q.order.Remove(e)
		delete(q.byID, id)
	}
}

// oldest returns the first upload; false if there is none.
func (q *uploadQueue) oldest() (upload, bool) {
	if e := q.order.Front(); e != nil {
		return e.Value.(upload), true
	}
	return upload{}, false
}

// begin notes an open upload, or says why there is no room for it.
func (b *uploadBook) begin(u upload, now time.Time) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.expireLocked(now)
	if len(b.byDevice[u.device]) >= maxUploads {
		return fmt.Errorf("a device can have at most %d file uploads in progress; send the completion notification for an earlier upload first%.0w", maxUploads, https.ErrTooManyUploads)
	}
	if len(b.open.byID) >= allUploads {
		return fmt.Errorf("%w: this node has reached its limit of %d file uploads in progress; try again later", device.ErrBusy, allUploads)
	}
	if b.byDevice == nil {
		b.byDevice = make(map[string][][16]byte)
	}
	b.open.add(u)
	b.byDevice[u.device] = append(b.byDevice[u.device], u.id)
	return nil
}

// claim notes that an upload's id is used, and returns false if it was already. The upload may have
// been begun on another node. The caller follows with finish.
func (b *uploadBook) claim(u upload, now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.expireLocked(now)
	if b.ended.byID[u.id] != nil {
		return false
	}
	if first, ok := b.ended.oldest(); ok && len(b.ended.byID) >= allUploads {
		b.ended.remove(first.id)
	}
	b.ended.add(u)
	return true
}

// finish closes a claimed upload. If ended is false, it stays open and its id may be used again.
func (b *uploadBook) finish(u upload, ended bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if ended {
		b.closeLocked(u)
	} else {
		b.ended.remove(u.id)
	}
}

func (b *uploadBook) closeLocked(u upload) {
	b.open.remove(u.id)
	if ids := slices.DeleteFunc(b.byDevice[u.device], func(id [16]byte) bool { return id == u.id }); len(ids) > 0 {
		b.byDevice[u.device] = ids
	} else {
		delete(b.byDevice, u.device)
	}
}

// expireLocked drops expired uploads from the front of both queues. All uploads get the same time,
// so the open ones expire in order.
func (b *uploadBook) expireLocked(now time.Time) {
	for u, ok := b.open.oldest(); ok && !now.Before(u.expires); u, ok = b.open.oldest() {
		b.closeLocked(u)
	}
	for u, ok := b.ended.oldest(); ok && !now.Before(u.expires); u, ok = b.ended.oldest() {
		b.ended.remove(u.id)
	}
}
