package streams

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// StateProblem says that a pipeline has lost state, or that the loss of a disk would cost it state.
type StateProblem struct {
	Pipeline string
	LostAt   time.Time // zero: nothing is lost yet
	Text     string
}

// stateFacts is what the checkpoints of all partitions say about the state of one pipeline.
type stateFacts struct {
	lost, unprotected []string // places in the input
	at, until         windows.Tick
	refusal           error
}

// StateProblems returns the problems of all pipelines, by name. It asks no other node.
func (rn *Runner) StateProblems() []StateProblem { return rn.stateProblems(rn.Group.All(), "") }

// stateProblems looks at some cores. An empty name stands for all pipelines.
func (rn *Runner) stateProblems(hosts []*host.Host, only string) (list []StateProblem) {
	facts := gatherStateFacts(hosts, rn.Group.Clocks().Stamp)
	for _, name := range slices.Sorted(maps.Keys(facts)) {
		if only != "" && name != only {
			continue
		}
		f := facts[name]
		if f.at != 0 {
			list = append(list, StateProblem{name, f.at.Time(), f.lossText()})
		}
		if len(f.unprotected) > 0 {
			list = append(list, StateProblem{Pipeline: name, Text: f.riskText()})
		}
	}
	return list
}

func gatherStateFacts(hosts []*host.Host, now time.Time) map[string]stateFacts {
	facts, shownSince := map[string]stateFacts{}, int64(windows.TickOf(now.Add(-reach.GapShownFor)))
	for _, h := range hosts {
		c := h.Committed()
		if c == nil {
			continue
		}
		place := fmt.Sprintf("%s/%d", h.Source, h.Partition)
		ids, refusal := h.Unprotected()
		for _, id := range ids {
			f := facts[pipelines.NameOf(id)]
			f.unprotected, f.refusal = append(f.unprotected, place), cmp.Or(f.refusal, refusal)
			facts[pipelines.NameOf(id)] = f
		}
		for i := range c.Pipelines {
			p, loss := &c.Pipelines[i], &c.Pipelines[i].Loss
			stillOpen := p.OpenWindows > 0 && p.Watermark <= loss.Until
			if loss.At == 0 || (max(loss.At, loss.Until) < shownSince && !stillOpen) {
				continue
			}
			f := facts[pipelines.NameOf(p.ID)]
			f.at, f.until = max(f.at, windows.Tick(loss.At)), max(f.until, windows.Tick(loss.Until))
			if loss.From < loss.To {
				f.lost = append(f.lost, fmt.Sprintf("offsets %d to %d of %s", loss.From, loss.To-1, place))
			}
			facts[pipelines.NameOf(p.ID)] = f
		}
	}
	return facts
}

func (f *stateFacts) lossText() string {
	cause := "the pipeline has read incomplete rows"
	if len(f.lost) > 0 {
		cause = fmt.Sprintf("at %s, the pipeline lost the input at %s, which retention had deleted and no store or snapshot covered",
			f.at.Time().UTC().Format(time.RFC3339), firstPlaces(f.lost))
	}
	return fmt.Sprintf("%s; rows up to %s may be missing or incomplete, and incomplete rows have the header %s",
		cause, f.until.Time().UTC().Format(time.RFC3339), device.HeaderIncomplete)
}

func (f *stateFacts) riskText() string {
	next := "until the node has written a snapshot"
	if f.refusal != nil {
		next += ", which fails: " + f.refusal.Error()
	}
	return fmt.Sprintf("retention has deleted input of the pipeline's state from %s, so that state is only on its node's disk, and stays on that node %s",
		firstPlaces(f.unprotected), next)
}

func firstPlaces(places []string) string {
	const shown = 3
	places = slices.Compact(places)
	if len(places) <= shown {
		return strings.Join(places, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(places[:shown], ", "), len(places)-shown)
}
