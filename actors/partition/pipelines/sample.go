package pipelines

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// Sample is a record with what the policies of a pipeline made of it.
type Sample struct {
	Partition int32
	Offset    int64
	Event     int // of several in the record, from 1; 0: it is the only one
	Key       string
	EventTime windows.Tick // that it has itself
	Arrival   windows.Tick
	Ruling    string
	Reason    string // why it is not simply in time
}

// Rulings of samples.
const (
	RulingInTime   = "in_time"
	RulingAccepted = "accepted" // it is not, and counts as it is
	RulingAdjusted = "adjusted"
	RulingDropped  = "dropped"
	RulingAside    = "side_output"
)

// Bounds of what is sampled of a pipeline: samplesASecond by all partitions together, as long
// as somebody has looked within the last watchFor.
const (
	samplesASecond = 50
	watchFor       = 5 * windows.Second
	maxWatches     = 8
	maxSampleKey   = 128 // bytes
)

// watch samples the records of a pipeline while somebody looks at it. It is a view, as closed
// is: what a core does is the same with and without.
//
// Records in time and others have an allowance each, since the latter are few and are what
// people look for. Both grow with the clock, up to that of a quarter of a second.
type watch struct {
	pipe    *pipeline
	until   windows.Tick
	now     windows.Tick
	cost    windows.Tick    // of a sample, in time that has passed
	credit  [2]windows.Tick // for records in time, and for others
	samples []Sample        // the newest last
}

// watched returns the samples of a pipeline, which are taken from now on.
func (c *Core) watched(p *pipeline, now windows.Tick) []Sample {
	i := slices.IndexFunc(c.watches, func(w *watch) bool { return w.pipe == p })
	if i < 0 {
		if len(c.watches) == maxWatches {
			return nil
		}
		// Four fifths of them, and the credit of a quarter of a second, are never more than all.
		w := &watch{pipe: p, now: now, cost: 5 * 2 * windows.Second * windows.Tick(max(1, c.o.Partitions)) / (4 * samplesASecond)}
		w.grow(now + windows.Second)
		c.watches, i = append(c.watches, w), len(c.watches)
	}
	w := c.watches[i]
	w.until = now + watchFor
	return slices.Clone(w.samples)
}

// watching moves the clock of the watches and ends those that nobody needs.
func (c *Core) watching(now windows.Tick) {
	c.watches = slices.DeleteFunc(c.watches, func(w *watch) bool { return now > w.until || !slices.Contains(c.pipes, w.pipe) })
	for _, w := range c.watches {
		w.grow(now)
	}
}

func (w *watch) grow(now windows.Tick) {
	for i := range w.credit {
		w.credit[i] = min(w.credit[i]+max(0, now-w.now), max(w.cost, windows.Second/4))
	}
	w.now = max(w.now, now)
}

// sample takes a record for those who watch a pipeline, or one that shares its timeline.
func (c *Core) sample(p *pipeline, r *partition.Record, event, arrival windows.Tick, v windows.Verdict) {
	for _, w := range c.watches {
		if w.pipe != p && (p.shared == nil || w.pipe.shared != p.shared) {
			continue
		}
		credit := &w.credit[0]
		if v != (windows.Verdict{}) {
			credit = &w.credit[1]
		}
		if *credit < w.cost {
			continue
		}
		*credit -= w.cost
		if len(w.samples) == samplesASecond {
			w.samples = slices.Delete(w.samples, 0, 1)
		}
		key := partition.Text(r.Key)
		if len(key) > maxSampleKey {
			key = key[:maxSampleKey]
		}
		if !utf8.ValidString(key) {
			key = strings.ToValidUTF8(key, "\uFFFD")
		}
		w.samples = append(w.samples, Sample{
			Partition: c.o.Partition, Offset: r.Offset, Event: r.Event, Key: strings.Clone(key),
			EventTime: event, Arrival: arrival, Ruling: rulingOf(v), Reason: p.reason(v),
		})
	}
}

// tooLate corrects the sample of a record that was accepted, but whose windows are gone.
func (c *Core) tooLate(p *pipeline, r *partition.Record) {
	for _, w := range c.watches {
		if n := len(w.samples); n > 0 && w.pipe == p && w.samples[n-1].Offset == r.Offset && w.samples[n-1].Event == r.Event {
			w.samples[n-1].Ruling, w.samples[n-1].Reason = RulingAside, partition.ReasonPastGrace
		}
	}
}

// reason is why a record is not simply in time. One that was late and is then out of order as
// well was moved for being late.
func (p *pipeline) reason(v windows.Verdict) string {
	if v.Ruling == windows.Adjusted && v.IsLate && p.def.OnLate != "accept" {
		return partition.ReasonLate
	}
	return asideReasons[v.Reason]
}

func rulingOf(v windows.Verdict) string {
	switch v.Ruling {
	case windows.Adjusted, windows.Clamped:
		return RulingAdjusted
	case windows.Dropped:
		return RulingDropped
	case windows.Aside:
		return RulingAside
	}
	if v.Reason != windows.NoReason {
		return RulingAccepted
	}
	return RulingInTime
}
