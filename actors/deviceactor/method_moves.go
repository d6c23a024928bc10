package deviceactor

import (
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
)

// awaitMethods is how long a planned move of a partition waits for the methods that its
// devices run: their answers would find no caller at the new owner.
const awaitMethods = 30 * time.Second

// methodsUnderWay counts the calls of methods by partition.
type methodsUnderWay struct {
	mu    sync.Mutex // guards the following
	calls map[int32]int
	asked map[int32]time.Time // since when a move waits
}

// begin counts a call until its reply.
func (u *methodsUnderWay) begin(p int32, c *methodCall) {
	u.add(p, 1)
	reply := c.reply
	c.reply = func(r methodEnd) {
		u.add(p, -1)
		reply(r)
	}
}

func (u *methodsUnderWay) add(p int32, n int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.calls == nil {
		u.calls = map[int32]int{}
		u.asked = map[int32]time.Time{}
	}

	u.calls[p] += n
	if u.calls[p] == 0 {
		delete(u.calls, p)
		delete(u.asked, p)
	}
}

// mayMove returns an error while a partition has to wait for methods.
func (u *methodsUnderWay) mayMove(p int32, now time.Time) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.calls[p] == 0 {
		return nil
	}

	if u.asked[p].IsZero() {
		u.asked[p] = now
	}
	if now.Sub(u.asked[p]) >= awaitMethods {
		return nil
	}
	return fmt.Errorf("cannot move partition %d to another node while its devices have %d direct method calls in progress; the partition can move when the calls have finished%.0w", p, u.calls[p], device.ErrBusy)
}

// MayMove returns an error that wraps device.ErrBusy while the planned move of a partition has to wait for
// method calls.
func (sys *System) MayMove(p int32) error { return sys.underWay.mayMove(p, sys.now()) }
