package windows

import (
	"math"
	"time"
)

// Clocks are the clocks of a timeline: the arrival clock A, the newest time M
// and the watermark W, which with a timeline a key is the floor's; and the look
// at the node's clocks that timestamps are judged by.
type Clocks struct {
	Arrival, Newest, Watermark Tick
	Guard                      Guard
}

// Clocks returns where the timeline stands.
func (t *Timeline) Clocks() (c Clocks) {
	t.ReadClocks(&c)
	return c
}

// ReadClocks is Clocks for the path of every record. Clocks do not fit into registers, and a copy
// of them has to wait for the stores that have just made them.
func (t *Timeline) ReadClocks(c *Clocks) {
	c.Arrival, c.Newest, c.Watermark, c.Guard = t.arrival, t.clock.newest, t.clock.watermark, t.guard
}

// Reset sets the clocks and forgets all keys: a replay begins there.
func (t *Timeline) Reset(c Clocks) {
	t.arrival, t.clock = c.Arrival, clock{c.Newest, c.Watermark}
	t.SetGuard(c.Guard)
	clear(t.keys)
}

// Duration converts a span; spans beyond 292 years are cut.
func (t Tick) Duration() time.Duration {
	const most = math.MaxInt64 / 100
	return time.Duration(min(max(t, -most), most)) * 100
}

// Newest is the greatest time that a record has got; with a timeline a key, of those keys that
// are ahead of the floor.
func (t *Timeline) Newest() Tick {
	newest := t.clock.newest
	for _, c := range t.keys {
		newest = max(newest, c.newest)
	}
	return newest
}
