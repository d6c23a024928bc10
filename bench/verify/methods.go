package verify

import (
	"fmt"
	"sync"
	"time"
)

// methods is what both ends know of the direct methods that were called. Each call has a
// number, which is never used twice: the caller does not repeat one that failed.
type methods struct {
	mu    sync.Mutex // guards the following
	calls []*methodRun
}

// methodRun is one call. A device answers with a number that it draws anew each time it
// runs the method.
type methodRun struct {
	number   int
	device   string
	node     string // that was asked
	asked    time.Time
	runs     int
	said     int64 // by the device, the last time
	answered bool
	heard    int64 // by the caller
	refused  bool  // the caller was told that the device did not get the call
}

func (m *methods) call(device, node string, now time.Time) *methodRun {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := &methodRun{number: len(m.calls), device: device, node: node, asked: now}
	m.calls = append(m.calls, c)
	return c
}

// ran notes that a device runs a call and what it is going to answer.
func (m *methods) ran(device string, number int, says int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if number < 0 || number >= len(m.calls) || m.calls[number].device != device {
		// Nobody has called this.
		m.calls = append(m.calls, &methodRun{number: -1, device: device, runs: 1, said: says})
		return
	}
	m.calls[number].runs++
	m.calls[number].said = says
}

func (m *methods) ended(c *methodRun, heard int64, answered, refused bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	c.heard, c.answered, c.refused = heard, answered, refused
}

// judgeMethods checks that no device ran a call twice, and that callers heard what their
// devices said.
func (v *Verdict) judgeMethods(m *methods) (called, answered int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.calls {
		what := fmt.Sprintf("direct method call %d to %s, sent through %s at %s,", c.number, c.device, c.node, clock(c.asked))
		switch {
		case c.number < 0:
			v.find(&v.Wrong, "%s ran a direct method that was never called", c.device)
		case c.runs > 1:
			v.find(&v.Doubled, "%s was run %d times", what, c.runs)
		case c.answered && c.runs == 0:
			v.find(&v.Wrong, "%s returned a response, but the device did not run it", what)
		case c.answered && c.heard != c.said:
			v.find(&v.Wrong, "%s returned %d, but the device responded with %d", what, c.heard, c.said)
		case c.refused && c.runs > 0:
			v.find(&v.Wrong, "%s failed because the device was offline, but the device ran it", what)
		}
		called++
		if c.answered {
			answered++
		}
	}
	return called, answered
}

// clock is how findings and the history show a time.
func clock(t time.Time) string { return t.UTC().Format("15:04:05.000") }
