package streams

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/persistence/offsetgap"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Skipped counts the records of one partition that a pipeline did not read: retention deleted them
// while it was behind.
type Skipped struct {
	Total   int64 // since the pipeline was created
	Current int64 // of those, in the suspension that still lasts
}

// skipTally counts the skipped records of the pipelines of one core.
//
// Each checkpoint has the counts as of its offset, and recovery ends with loading them. So a
// record is counted once, whatever is replayed and whichever node takes the core.
//
// The counts are a prefix of the reason of a pipeline's first entry in the checkpoint.
type skipTally struct {
	suspended map[string]bool
	byName    map[string]Skipped
}

const skippedPrefix = "skipped %d %d;"

// splitReason separates the counts from the reason of a checkpoint's entry.
func splitReason(reason string) (Skipped, string) {
	var s Skipped
	prefix, rest, found := strings.Cut(reason, ";")
	if !found || !strings.HasPrefix(prefix, "skipped ") {
		return s, reason
	}
	if _, err := fmt.Sscanf(prefix+";", skippedPrefix, &s.Total, &s.Current); err != nil {
		return Skipped{}, reason
	}
	return s, rest
}

// lose counts offsets that retention has deleted before a pipeline could read them.
func (t *skipTally) lose(name string, offsets int64) {
	if t.byName == nil {
		t.byName = map[string]Skipped{}
	}
	s := t.byName[name]
	t.byName[name] = Skipped{s.Total + offsets, s.Current}
}

// load takes the counts and the suspended pipelines from a checkpoint.
func (t *skipTally) load(cp *recovery.Checkpoint) {
	*t = skipTally{suspended: map[string]bool{}, byName: map[string]Skipped{}}
	for i := range cp.Pipelines {
		p := &cp.Pipelines[i]
		if p.Suspended && !p.Lane.Behind {
			t.suspended[pipelines.NameOf(p.ID)] = true
		}
		if s, _ := splitReason(p.Reason); s.Total > 0 {
			t.byName[pipelines.NameOf(p.ID)] = s
		}
	}
}

// store puts the counts into a checkpoint, whose entries are sorted by name.
func (t *skipTally) store(cp *recovery.Checkpoint) {
	if len(t.byName) == 0 {
		return
	}
	last := ""
	for i := range cp.Pipelines {
		p := &cp.Pipelines[i]
		name := pipelines.NameOf(p.ID)
		if s, ok := t.byName[name]; ok && name != last {
			p.Reason = fmt.Sprintf(skippedPrefix, s.Total, s.Current) + p.Reason
		}
		last = name
	}
}

// lostArrivals implements [pipelines.Options.Lost].
func (rn *Runner) lostArrivals(leaf *sql.Query) (lost []windows.Span) {
	topic := leaf.Source
	if leaf.FromDevices {
		topic = rn.Group.Topics.DeviceLog
	}

	for _, g := range rn.Log.Gaps(topic, 0) {
		lost = append(lost, windows.BetweenMillis(g.BackedUp, g.Restored))
	}
	return lost
}

// gaps returns the offsets of the core's input that hold no records to skip.
func (c *pipelinesCore) gaps() offsetgap.List { return c.runner.Log.Gaps(c.source.topic, c.partition) }

// countSkipped counts a record for each suspended pipeline that would have read it.
func (c *pipelinesCore) countSkipped(r *partition.Record) {
	t := &c.skipped
	c.Skippers(r, func(name string) {
		if t.byName == nil {
			t.byName = map[string]Skipped{}
		}
		s := t.byName[name]
		t.byName[name] = Skipped{s.Total + 1, s.Current + 1}
	})
}

// settleSkipped follows a switch: it forgets deleted pipelines, and ends the suspension of those
// that run again.
func (c *pipelinesCore) settleSkipped() {
	t := &c.skipped
	t.suspended = c.Suspended()
	if len(t.byName) == 0 {
		return
	}
	present := c.Starts()
	for name, s := range t.byName {
		if _, ok := present[name]; !ok {
			delete(t.byName, name)
		} else if !t.suspended[name] {
			t.byName[name] = Skipped{Total: s.Total}
		}
	}
}

// skippedText is the remark about skipped input, or "" if nothing was skipped.
func (s *Status) skippedText() string {
	var records, partials int64
	for i := range s.Partitions {
		if p := &s.Partitions[i]; p.Merges {
			partials += p.Skipped.Total
		} else {
			records += p.Skipped.Total
		}
	}
	var parts []string
	if records > 0 {
		parts = append(parts, plural.Count(records, "record"))
	}
	if partials > 0 {
		parts = append(parts, plural.Count(partials, "partial result")+" (each summarizes the records of one group in one partition for part of a window)")
	}
	if len(parts) == 0 {
		return ""
	}
	return "skipped " + strings.Join(parts, " and ") + " while the pipeline was suspended or behind; skipped input produces no rows, so resume a pipeline before the topic's retention deletes its input"
}
