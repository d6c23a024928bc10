package https

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/printable"
)

// refusalLimiter limits the log lines about refused requests, so that a device that repeats a
// mistake all day, or a stranger, does not fill the disk.
type refusalLimiter struct {
	mu         sync.Mutex // guards the following
	minute     time.Time  // when the count began
	logged     int
	suppressed int // since the last one that was logged
}

// maxLoggedRefusals is how many refusals of all devices are logged in a minute.
const maxLoggedRefusals = 100

// next reports whether another refusal may be logged, and how many were suppressed since the
// last one.
func (c *refusalLimiter) next(now time.Time) (ok bool, suppressed int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if d := now.Sub(c.minute); d >= time.Minute || d < 0 {
		c.minute, c.logged = now, 0
	}
	if c.logged >= maxLoggedRefusals {
		c.suppressed++
		return false, 0
	}
	c.logged++
	suppressed, c.suppressed = c.suppressed, 0
	return true, suppressed
}

// logRefusal logs a request that is wrong in itself. Requests that are throttled, or that
// come too late, are only counted.
func (x *exchange) logRefusal(f failure, err error) {
	switch f.status {
	case http.StatusTooManyRequests, http.StatusServiceUnavailable, http.StatusPreconditionFailed:
		return
	}
	ok, suppressed := x.refusals.next(x.clock())
	if !ok {
		return
	}
	args := []any{"device", x.ref.String(), "request", x.id, "remote", x.r.RemoteAddr, "err", err}
	if suppressed > 0 {
		args = append(args, "untold", suppressed)
	}
	x.log.Info("device request rejected", args...)
}

// maxShownID bounds what is told of an id that may be none, in bytes.
const maxShownID = 300

// tellRefused passes a device that is not let in on to Options.Refused.
func (x *exchange) tellRefused(err error) {
	if x.refused == nil || errors.Is(err, context.Canceled) {
		return
	}
	id := x.ref.String()
	r := ingest.Refusal{Listener: "https", Client: printable.Text(id[:min(len(id), maxShownID)]), Cause: classify(err).name, Err: err}
	r.Remote, _ = netip.ParseAddrPort(x.r.RemoteAddr) // zero under test
	x.refused(r)
}
