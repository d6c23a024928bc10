package streams

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/plural"
)

// loadMeter finds the pipelines that slow down the other pipelines of a core.
//
// Time slices protect other topics, but the pipelines of one core process each record together. A
// pipeline counts as slowing the others if, over a period,
//
//   - the core had a backlog at both ends, or the pipeline alone took a quarter of the period;
//   - the pipeline did heavyWork for each event; and
//   - it did at least a tenth of the core's work, and four times that of another pipeline.
//
// The meter goes by counted work, which includes the CPU time of functions. Wall time would blame
// pipelines for a busy machine, and timing each pipeline would cost more than most of them do.
type loadMeter struct {
	since  time.Time // start of the current period
	behind bool      // the core had a backlog then
	counts map[string]loadCounts
	slow   map[string]slowness
	step   longStep
}

// longStep says since when the core has been paused in the step of a pipeline.
type longStep struct {
	name  string
	since time.Time
}

type loadCounts struct{ events, work int64 }

type slowness struct {
	percent int // of the core's work
	found   time.Time
}

const (
	loadPeriod = time.Second
	// slowFor is how long a pipeline stays marked, so that the mark does not flicker.
	slowFor = 10 * time.Second
	// heavyWork is the work of so many ordinary records or rows. Less than leastWork in a period
	// delays no pipeline noticeably.
	heavyWork = 50
	leastWork = int64(10 * time.Millisecond / pipelines.RecordTime)
)

// observe ends the current period if it is long enough.
func (m *loadMeter) observe(now time.Time, list []partition.PipelineFigures, behind bool) {
	period := now.Sub(m.since)
	if period >= 0 && period < loadPeriod {
		return
	}
	next := loadMeter{since: now, behind: behind, step: m.step, counts: map[string]loadCounts{}, slow: map[string]slowness{}}
	grown := map[string]loadCounts{}
	total, lightest := int64(0), int64(0)
	for i := range list {
		f := &list[i]
		counts, old := loadCounts{f.In, f.Work + f.Out}, m.counts[f.Name]
		if next.counts[f.Name] = counts; f.Suspended || m.since.IsZero() {
			continue
		}
		work := partition.Growth(counts.work, old.work)
		if total += work; len(grown) == 0 || work < lightest {
			lightest = work
		}
		grown[f.Name] = loadCounts{partition.Growth(counts.events, old.events), work}
	}
	for name, g := range grown {
		delays := m.behind && behind || time.Duration(g.work)*pipelines.RecordTime >= period/4
		if delays && g.work >= max(leastWork, heavyWork*g.events, total/10, 4*lightest) {
			next.slow[name] = slowness{int(100 * g.work / total), now}
		} else if s, ok := m.slow[name]; ok && now.Sub(s.found) < slowFor {
			next.slow[name] = s
		}
	}
	*m = next
}

// observeStep marks a pipeline that has been in the middle of a step at every report for a period.
// Counted work would miss a step that is slow because its state is on disk.
func (m *loadMeter) observeStep(now time.Time, name string, othersWait bool) {
	switch {
	case !othersWait:
		m.step = longStep{}
	case m.step.name != name:
		m.step = longStep{name, now}
	case now.Sub(m.step.since) >= loadPeriod:
		m.slow = map[string]slowness{name: {100, now}}
	}
}

// mark sets SlowsOthers in the figures of the core's pipelines.
func (m *loadMeter) mark(list []partition.PipelineFigures) {
	for i := range list {
		list[i].SlowsOthers = m.slow[list[i].Name].percent
	}
}

// slowsText returns the warning about a pipeline that slows down others, or "".
func (s *Status) slowsText() string {
	var topics []string
	percent, partitions := 0, int64(0)
	advice := "make its functions or its query cheaper"
	for i := range s.Partitions {
		if p := &s.Partitions[i]; p.Figures.SlowsOthers > 0 {
			topics, percent, partitions = append(topics, p.Source), max(percent, p.Figures.SlowsOthers), partitions+1
			if p.Figures.Holds {
				advice = "HOLD makes a row for every silent group in every window, so shorten HOLD, use a longer window or hop"
			}
		}
	}
	if partitions == 0 {
		return ""
	}
	return fmt.Sprintf("this pipeline slows the other pipelines that read %s, because it takes up to %d%% of the processing time on %s; "+
		"%s, or let it read a separate topic", strings.Join(slices.Compact(topics), " and "), percent, plural.Count(partitions, "partition"), advice)
}
