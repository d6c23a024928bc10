package streams

import (
	"fmt"
	"maps"
	"strings"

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
	Total int64 // since the pipeline was created
}

// skipTally counts the skipped records of the pipelines of one core.
//
// Each checkpoint has the counts as of its offset, and recovery ends with loading them. So a
// record is counted once, whatever is replayed and whichever node takes the core.
//
// The counts are a prefix of the reason of a pipeline's first entry in the checkpoint.
type skipTally struct {
	byName map[string]Skipped
}

// skippedPrefix has the total, and a number that only earlier releases have used.
const skippedPrefix = "skipped %d %d;"

// splitReason separates the counts from the reason of a checkpoint's entry.
func splitReason(reason string) (Skipped, string) {
	var s Skipped
	prefix, rest, found := strings.Cut(reason, ";")
	if !found || !strings.HasPrefix(prefix, "skipped ") {
		return s, reason
	}
	if _, err := fmt.Sscanf(prefix+";", skippedPrefix, &s.Total, new(int64)); err != nil {
		return Skipped{}, reason
	}
	return s, rest
}

// lose counts offsets that retention has deleted before a pipeline could read them.
func (t *skipTally) lose(name string, offsets int64) {
	if t.byName == nil {
		t.byName = map[string]Skipped{}
	}
	t.byName[name] = Skipped{t.byName[name].Total + offsets}
}

// load takes the counts from a checkpoint.
func (t *skipTally) load(cp *recovery.Checkpoint) {
	*t = skipTally{byName: map[string]Skipped{}}
	for i := range cp.Pipelines {
		p := &cp.Pipelines[i]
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
			p.Reason = fmt.Sprintf(skippedPrefix, s.Total, 0) + p.Reason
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

// settleSkipped follows a switch, and forgets deleted pipelines.
func (c *pipelinesCore) settleSkipped() {
	if len(c.skipped.byName) == 0 {
		return
	}

	present := c.Starts()
	maps.DeleteFunc(c.skipped.byName, func(name string, _ Skipped) bool {
		_, isPresent := present[name]
		return !isPresent
	})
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
