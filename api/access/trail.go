package access

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
)

// The objects under which the audit trail lists sign-ins.
const (
	auditedSignIns = "sign-ins"
	// AuditedFailures has the sign-ins that the hub has refused.
	AuditedFailures = "failed-sign-ins"
)

const (
	// unknownActor cannot be the name of a user.
	unknownActor = "(unknown)"
	// In each limitPeriod, the audit trail gets this many single lines for one user, and for the
	// failures of one address.
	linesPerUser, linesPerAddress = 5, 3
	// maxFailingAddresses is how many addresses the failures of one period can name.
	maxFailingAddresses = 8
)

// trail writes one kind of event to the audit trail, at a rate that callers cannot raise.
//
// In each period, the first events of a source, which is a user or an address, get a line each. The
// source's other events become one line with their count when the period ends. All sources beyond a
// limit share one count. A period ends only after its lines have been written, so the lines that wait
// for an unavailable log are limited too, and no event is left out of the counts.
type trail struct {
	object, action     string
	perSource, sources int
	writing            chan struct{} // holds a token during a flush

	mu      sync.Mutex // guards the following
	since   time.Duration
	counts  map[device.Audit]int // the events since then, by source
	others  int                  // the events of the sources that counts has no room for
	waiting []device.SettingChange
}

func newTrail(object, action string, perSource, sources int) *trail {
	return &trail{object: object, action: action, perSource: perSource, sources: sources, writing: make(chan struct{}, 1), counts: map[device.Audit]int{}}
}

// add records an event. source has the fields of by that the line with the count shows.
func (t *trail) add(source, by device.Audit, detail string, at time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.counts) == 0 {
		t.since = at
	}
	if t.counts[source] == 0 && len(t.counts) >= t.sources {
		t.others++
	} else if t.counts[source]++; t.counts[source] <= t.perSource {
		t.addLineLocked(by, detail)
	}
}

func (t *trail) addLineLocked(by device.Audit, detail string) {
	t.waiting = append(t.waiting, device.SettingChange{Setting: t.object, Action: t.action, Object: detail, Audit: by})
}

// endPeriod turns the counts into lines if the period is over.
func (t *trail) endPeriod(at time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if at-t.since < limitPeriod || len(t.waiting) > 0 {
		return
	}
	for source, n := range t.counts {
		if n > t.perSource {
			t.addLineLocked(source, fmt.Sprintf("count=%d", n-t.perSource))
		}
	}
	if t.others > 0 {
		t.addLineLocked(device.Audit{Actor: unknownActor}, fmt.Sprintf("count=%d", t.others))
	}
	clear(t.counts)
	t.others = 0
}

// flush writes the waiting lines. If that fails, the lines wait for the next call.
func (t *trail) flush(ctx context.Context, store Store) {
	select {
	case t.writing <- struct{}{}:
		defer func() { <-t.writing }()
	case <-ctx.Done():
		return
	}
	t.mu.Lock()
	lines := slices.Clone(t.waiting)
	t.mu.Unlock()
	if len(lines) == 0 || store != nil && store.Audit(ctx, lines...) != nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.waiting = slices.Delete(t.waiting, 0, len(lines))
}

// flushTrails writes the lines about sign-ins that are due at a time.
func (g *Gate) flushTrails(ctx context.Context, at time.Duration) {
	for _, t := range []*trail{g.successes, g.failures} {
		t.flush(ctx, g.o.Store)
		t.endPeriod(at)
		t.flush(ctx, g.o.Store)
	}
}

// keepAuditing writes the lines about sign-ins until ctx ends, and then the remaining counts.
func (g *Gate) keepAuditing(ctx context.Context) {
	for pause.Tick(ctx, storeTimeout) {
		g.flushTrails(ctx, g.signIns.elapsed())
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	g.flushTrails(ctx, g.signIns.elapsed()+limitPeriod)
}

// Failed records a failed sign-in for the audit trail. name is the user who was refused, or "". Neither
// name nor reason may be a stranger's text, which could be a secret in the wrong field.
func (g *Gate) Failed(c *rest.Call, name, reason string) {
	g.failed.Inc()
	by, detail := c.Audit, "reason="+reason
	by.Actor = unknownActor
	if name != "" {
		detail += " user=" + name
	}
	g.failures.add(device.Audit{Actor: unknownActor, Address: share.Address(by.Address).Name}, by, detail, g.signIns.elapsed())
}

// knownName returns name if a local user has that name, and otherwise "".
func (g *Gate) knownName(name string) string {
	if _, ok := g.users().Find(name); ok || name == users.TokenName {
		return name
	}
	return ""
}
