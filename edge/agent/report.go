package agent

import (
	"bytes"
	"context"
	"encoding/json"
	"reflect"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/edge/agent/lifecycle"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// A system module may send reportBurst reports in quick succession, and then one report every
	// reportEvery. The outcome of a deployment is never held back.
	reportBurst = 10
	reportEvery = 10 * time.Second
	// gatherFor lets changes that belong together share a report.
	gatherFor = 100 * time.Millisecond
	// sampleAfter is the same for the clients and the store. It is long enough for a message to
	// leave, so a gateway that keeps up with a slow sender does not report a backlog of one.
	sampleAfter = 2 * time.Second

	timeMember = "reportedTimeUtc"
)

// object is a JSON object. Once it has passed through normalize, objects can be compared.
type object = map[string]any

// sources has channels that are closed when something outside the agent changes a document.
type sources struct{ connections, store <-chan struct{} }

// report keeps the reported properties of a system module equal to document. It sleeps until the
// agent's state or one of the document's sources changes.
//
// Each patch is the difference from the twin, not from the previous report. So a restart reports
// only what has changed, and members that an earlier run reported are removed.
func (a *Agent) report(ctx context.Context, h *half, document func() (object, sources)) {
	var (
		sent     object
		outcome  Outcome   // in sent
		desired  []byte    // when sent was compared; new desired properties may come with a new, empty twin
		paidOff  time.Time // when the reports so far would have been sent at the steady rate
		failures int
	)
	for ctx.Err() == nil {
		changed := a.statusChanged.next()
		a.mu.Lock()
		nextOutcome, nextDesired := h.outcome, h.desired
		a.mu.Unlock()
		urgent, known, newTwin := nextOutcome != outcome, nextDesired != nil, !bytes.Equal(nextDesired, desired)

		now := a.o.Now()
		if wait := paidOff.Sub(now) - (reportBurst-1)*reportEvery; wait > 0 && !urgent {
			waitFor(ctx, changed, wait)
			continue
		}
		doc, from := document()
		if known && (newTwin || !reflect.DeepEqual(doc, sent)) {
			patched, err := patchReported(ctx, h.client, doc, now)
			if err != nil {
				if ctx.Err() == nil {
					a.o.Logger.Warn("cannot update the reported properties that show this gateway's status on the hub; trying again", "module", h.id, "err", err)
				}
				pause.For(ctx, lifecycle.Backoff(failures))
				failures++
				continue
			}
			sent, outcome, desired, failures = doc, nextOutcome, nextDesired, 0
			if patched {
				paidOff = now.Add(min(max(paidOff.Sub(now), 0)+reportEvery, reportBurst*reportEvery))
			}
		}
		select {
		case <-changed:
			pause.For(ctx, gatherFor)
		case <-from.connections:
			waitFor(ctx, changed, sampleAfter)
		case <-from.store:
			waitFor(ctx, changed, sampleAfter)
		case <-ctx.Done():
		}
	}
}

// waitFor returns after d, or earlier if changed is closed or ctx ends.
func waitFor(ctx context.Context, changed <-chan struct{}, d time.Duration) {
	select {
	case <-changed:
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// patchReported changes the reported properties to doc, and reports whether they were different.
func patchReported(ctx context.Context, c Client, doc object, now time.Time) (bool, error) {
	twin, err := c.Twin(ctx)
	if err != nil {
		return false, err
	}
	var old object
	if err := json.Unmarshal(twin.Reported, &old); err != nil {
		return false, err
	}
	delete(old, timeMember)
	patch := difference(old, normalize(doc))
	if len(patch) == 0 {
		return false, nil
	}
	patch[timeMember] = device.FormatTime(now)
	text, err := json.Marshal(patch)
	if err != nil {
		return false, err
	}
	return true, c.PatchReported(ctx, text)
}

// normalize returns a document with the types that json.Unmarshal gives.
func normalize(doc object) object {
	var out object
	text, _ := json.Marshal(doc) // documents have only strings, numbers, lists and objects
	_ = json.Unmarshal(text, &out)
	return out
}

// difference returns the merge patch that turns old into next. It ignores the twin's own members,
// such as $version.
func difference(old, next object) object {
	patch := object{}
	for name := range old {
		if _, kept := next[name]; !kept && !strings.HasPrefix(name, "$") {
			patch[name] = nil
		}
	}
	for name, value := range next {
		was, wasObject := old[name].(object)
		is, isObject := value.(object)
		if wasObject && isObject {
			if inner := difference(was, is); len(inner) > 0 {
				patch[name] = inner
			}
		} else if !reflect.DeepEqual(old[name], value) {
			patch[name] = value
		}
	}
	return patch
}

// size returns the size of a value by the rule that limits a twin.
func size(value any) int {
	switch v := value.(type) {
	case object:
		n := 0
		for name, member := range v {
			n += len(name) + size(member)
		}
		return n
	case []string:
		return len(strings.Join(v, ","))
	case string:
		return len(v)
	}
	return 8
}

// reportedOutcome returns the outcome that reported properties contain.
func reportedOutcome(reported []byte) Outcome {
	var r struct {
		LastDesiredVersion int64
		LastDesiredStatus  Outcome
	}
	_ = json.Unmarshal(reported, &r) // anything else counts as no outcome
	r.LastDesiredStatus.Version = r.LastDesiredVersion
	return r.LastDesiredStatus
}
