package verify

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"
)

// commands is what both ends know of the commands that were sent. Each has a number; the
// service does not repeat one that failed.
type commands struct {
	mu  sync.Mutex // guards the following
	all []*commandRun
}

type commandRun struct {
	number     int
	device     string
	node       string
	sent       time.Time
	accepted   bool
	deliveries []delivery
}

type delivery struct {
	session int
	node    string // that the session is with
	at      time.Time
	settled time.Time // the zero time: not
}

// lockTime is how long a command is a session's: the hub may deliver it again after that.
const lockTime = time.Minute

func (m *commands) send(device, node string, now time.Time) *commandRun {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := &commandRun{number: len(m.all), device: device, node: node, sent: now}
	m.all = append(m.all, c)
	return c
}

func (m *commands) accepted(c *commandRun) {
	m.mu.Lock()
	defer m.mu.Unlock()
	c.accepted = true
}

// delivered notes a delivery and returns how to note that it was settled.
func (m *commands) delivered(device string, number int, d delivery) (settled func(time.Time)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if number < 0 || number >= len(m.all) || m.all[number].device != device {
		number = len(m.all)
		m.all = append(m.all, &commandRun{number: -1, device: device})
	}
	c := m.all[number]
	i := len(c.deliveries)
	c.deliveries = append(c.deliveries, d)
	return func(now time.Time) {
		m.mu.Lock()
		defer m.mu.Unlock()
		c.deliveries[i].settled = now
	}
}

// pending counts accepted commands that no device has settled.
func (m *commands) pending() (n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.all {
		if c.accepted && !c.settled() {
			n++
		}
	}
	return n
}

func (c *commandRun) settled() bool {
	return slices.ContainsFunc(c.deliveries, func(d delivery) bool { return !d.settled.IsZero() })
}

// judgeCommands checks that each accepted command reached its device, and came again only
// after its lock or its session had ended. logged says how often each is in the log.
func (v *Verdict) judgeCommands(m *commands, logged map[int]int) (sent, again int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.all {
		what := fmt.Sprintf("cloud-to-device message %d to %s, sent through %s at %s,", c.number, c.device, c.node, clock(c.sent))
		sent++
		again += max(0, len(c.deliveries)-1)
		switch n := logged[c.number]; {
		case c.number < 0:
			v.find(&v.Wrong, "%s received a cloud-to-device message that was never sent", c.device)
			continue
		case n > 1:
			v.find(&v.Doubled, "%s was sent once but appears %d times in the log", what, n)
		case c.accepted && n == 0:
			v.find(&v.Lost, "%s was accepted but is not in the log", what)
		case c.accepted && !c.settled():
			v.find(&v.Lost, "%s was accepted but never reached its device", what)
		}
		slices.SortStableFunc(c.deliveries, func(a, b delivery) int { return cmp.Compare(a.session, b.session) })
		for i, d := range c.deliveries {
			if i == 0 || d.session != c.deliveries[i-1].session {
				continue
			}
			before := c.deliveries[i-1]
			settled := "not settled"
			if !before.settled.IsZero() {
				settled = "settled at " + clock(before.settled)
			}
			if d.at.Sub(before.at) < lockTime {
				v.find(&v.Doubled, "%s was delivered at %s, was %s, and was delivered again at %s in the same session on %s", what, clock(before.at), settled, clock(d.at), d.node)
			}
		}
	}
	return sent, again
}
