package streams

import (
	"context"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

const awaitActorsPoll = 50 * time.Millisecond

// actorBacklog asks one core whether a pipeline's actors have had its input below an offset.
type actorBacklog struct {
	Source    string
	Partition int32
	Pipeline  string
	End       int64
	Newest    windows.Tick // of the previous reply, or Unset
}

type actorBacklogReply struct {
	// Newest is the time of the last row that waited when the core had reached the offset, or Unset.
	Newest windows.Tick
	// Done says that the calls are committed, or that the pipeline is suspended.
	Done bool
}

func (*actorBacklog) toRunner() {}

// AwaitActors waits until a pipeline's actors have committed the effects of the input that is in the log
// now, or until ctx ends. It does not wait for a pipeline that cannot run, nor for windows to close.
func (rn *Runner) AwaitActors(ctx context.Context, d *pipelines.Definition) {
	if state := rn.PipelineStatus(ctx, *d, Reports{}).State; state == "waiting" || state == "suspended" {
		return
	}
	sources := rn.AwaitSources(ctx, d)
	queries, _ := rn.catalog.PlanFor(d, !sources.Merged) // a pipeline that does not compile is waiting
	for _, s := range sources.running {
		if !rn.catalog.IsShuffle(s.topic) {
			rn.awaitBacklog(ctx, s, d.Name)
			continue
		}
		// The shuffle topic comes last, and a row may pass through it once for each actor.
		for _, node := range sql.Actors(queries) {
			if node.Actor().Device < 0 {
				rn.awaitBacklog(ctx, s, d.Name)
			}
		}
	}
}

func (rn *Runner) awaitBacklog(ctx context.Context, s *source, name string) {
	ends, err := rn.Log.Offsets(ctx, s.topic)
	if err != nil {
		return
	}
	_ = fanout.Each(ctx, s.partitionsOf(name), func(ctx context.Context, p int32) error { // only the end of ctx is an error
		for newest := windows.Unset; ; {
			if r, err := askOwner[*actorBacklogReply](ctx, rn, p, &actorBacklog{s.topic, p, name, ends[p].High, newest}); err == nil {
				if newest = r.Newest; r.Done {
					return nil
				}
			}
			if !pause.For(ctx, awaitActorsPoll) {
				return ctx.Err()
			}
		}
	})
}

func (rn *Runner) answerActorBacklog(ctx context.Context, m *actorBacklog) (*actorBacklogReply, error) {
	_, h := rn.hostOf(m.Source, m.Partition)
	r := &actorBacklogReply{Newest: m.Newest}
	if h == nil {
		return r, nil
	}
	err := h.Do(ctx, func(core host.Core) {
		c := core.(*pipelinesCore)
		if b, behind := c.Behind()[m.Pipeline]; behind || c.Position() < m.End {
			r.Done = b.Suspended != ""
			return
		}
		r.Done = true
		for _, s := range c.ActorStages(m.Pipeline) {
			if m.Newest == windows.Unset {
				r.Newest = max(r.Newest, s.NewestWaiting())
			}
			r.Done = r.Done && !s.WaitsUpTo(r.Newest)
		}
	})
	if err == nil && r.Done {
		err = h.DoAndCommit(ctx, func(host.Core) {})
	}
	return r, err
}
