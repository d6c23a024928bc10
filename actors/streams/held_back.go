package streams

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
)

// A pipeline can be suspended on one source partition while it runs on the others. Its watermark on
// the shuffle topic then stands still, so the rows of the other side of a join, or the partial results
// of the other partitions, pile up as state.
//
// When that state exceeds maxHeldBack, each node suspends the pipeline on its other source partitions,
// too. Their input waits in the log, and they catch up when the first suspension has ended.
//
// Why not stop them at once: the pipeline may have other queries, which need no shuffle and can go on.
// Why not stop reading the shuffle topic: the awaited watermark comes after all of the waiting rows.
const (
	maxHeldBack = 64 << 20

	// stoppedToo follows the cause of the first suspension in the cause of the others. It is part of the
	// checkpoint's format, in which nodes of all releases recognize such a suspension. Never reword it.
	stoppedToo = " (the pipeline has stopped reading its other inputs and partitions too, because too many of their rows were waiting)"

	heldBackTimeout = 2 * time.Second
)

// sendersToStop returns the pipelines that must stop on all source partitions, with the causes.
func (rn *Runner) sendersToStop(ctx context.Context, courses map[string]*settings.Course) map[string]string {
	causes := map[string]string{}
	for _, shuffle := range rn.shuffleSources() {
		maps.Copy(causes, rn.heldBackOn(ctx, shuffle, courses))
	}
	return causes
}

// heldBackOn is sendersToStop for the pipelines of one shuffle topic.
func (rn *Runner) heldBackOn(ctx context.Context, shuffle *source, courses map[string]*settings.Course) map[string]string {
	ctx, cancel := context.WithTimeout(ctx, heldBackTimeout)
	defer cancel()
	plan, shuffled := shuffle.plan.Load(), map[string]bool{}
	for i := range plan.pipelines {
		shuffled[plan.pipelines[i].Name] = true
	}
	cores, err := rn.CommittedCores(ctx, func(d *pipelines.Definition) bool { return shuffled[d.Name] })
	if err != nil {
		return plan.stopped // the next Reconcile tries again
	}
	seen := Reports{}
	return overHeldBack(cores, courses, shuffle.topic, func(name string) (bytes int64) {
		if !shuffled[name] {
			return 0
		}
		for _, r := range seen.of(ctx, rn, shuffle) {
			for i := range r.Pipelines {
				if f := &r.Pipelines[i]; f.Name == name {
					bytes += f.StateBytes
				}
			}
		}
		return bytes
	})
}

// overHeldBack is sendersToStop for given checkpoints. heldBack returns the size of a pipeline's state
// on the shuffle topic.
func overHeldBack(cores []CommittedCore, courses map[string]*settings.Course, shuffle string, heldBack func(name string) int64) map[string]string {
	causes, stopped := map[string]string{}, map[string]bool{}
	for _, core := range cores {
		for i := range core.Pipelines {
			at := &core.Pipelines[i]
			if !at.Suspended || core.Topic == shuffle {
				continue
			}
			name := pipelines.NameOf(at.ID)
			if course := courses[name]; course != nil && at.Lane.Halted && at.Lane.Resumes != course.Resumes {
				continue // a user has just resumed it
			}
			if _, cause := splitReason(at.Reason); strings.HasSuffix(cause, stoppedToo) {
				stopped[name] = true
			} else {
				causes[name] = cmp.Or(causes[name], cause+stoppedToo)
			}
		}
	}
	for name := range causes {
		if !stopped[name] && heldBack(name) <= maxHeldBack {
			delete(causes, name)
		}
	}
	return causes
}

// heldBackText returns the warning about rows that wait for a suspended source partition, or "".
func (s *Status) heldBackText() string {
	var bytes int64
	suspended := false
	for i := range s.Partitions {
		if p := &s.Partitions[i]; p.Merges {
			bytes += p.Figures.StateBytes
		} else if p.Figures.Suspended {
			suspended = true
		}
	}
	if !suspended || bytes == 0 {
		return ""
	}
	return fmt.Sprintf("%.1f MiB of rows are waiting for a suspended input or partition; above %d MiB, the pipeline stops reading all of its inputs, "+
		"so resume it before retention deletes their records", float64(bytes)/(1<<20), maxHeldBack>>20)
}
