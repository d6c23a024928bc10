package streams

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/graph"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Message is a message for [Runner.Answer].
type Message interface {
	toRunner()
	topic() string // of the source whose core is asked
}

// Messages are the types that the runners of different processes send each other.
func Messages() []wire.Type {
	return []wire.Type{
		wire.Of[*getReport]("streams.report"), wire.Of[*report]("streams.report.reply"),
		wire.Of[*explain]("streams.explain"), wire.Of[*explanation]("streams.explain.reply"),
		wire.Of[*getTime]("streams.time"), wire.Of[*timeReport]("streams.time.reply"),
		wire.Of[*actorKeys]("streams.actors"), wire.Of[*actorKeysReply]("streams.actors.reply"),
		wire.Of[*actorBacklog]("streams.backlog"), wire.Of[*actorBacklogReply]("streams.backlog.reply"),
		wire.Of[*awaitEnds]("streams.await"),
	}
}

type (
	// getReport asks what the core of a source's partition says of its pipelines.
	getReport struct {
		Source    string
		Partition int32
		Brief     bool // only the state and Follows are wanted
	}
	report struct {
		coreState
		Pipelines []partition.PipelineFigures // of a core that runs
		Refused   map[string]string           // why result topics refuse its rows
		Starts    map[string]int64            // first offsets by pipeline
		Skipped   map[string]Skipped          // by pipeline
		Behind    map[string]pipelines.Behind // the pipelines with positions of their own
		Foreign   bool                        // see hasForeignWriter
		Remarks   map[string]remark.Tally     // of the last minutes, by pipeline
		Weeks     map[string]remark.Tally     // of the last seven days
		Awaits    string                      // why the core cannot get the schema that it waits for
		// Follows is the version of the settings that the core is known to run by, 0 if none is
		// known. It is nil in the answer of a release that does not report it.
		Follows *uint64
	}
	// getTime asks where a pipeline stands in time in a partition.
	getTime struct {
		Source    string
		Partition int32
		Pipeline  string
		Stages    bool // only the figures of its stages are wanted
	}
	timeReport struct {
		coreState
		Known bool // the core has the pipeline
		Time  pipelines.Time
		// Stages is empty in the answer of a release that does not report them.
		Stages []graph.Measurement
	}
	// explain asks for a window of a pipeline in a partition.
	explain struct {
		Source        string
		Partition     int32
		Pipeline, Key string
		WindowEnd     windows.Tick       // 0: the next one
		Subject       *pipelines.Subject // nil: the pipeline's first node on that core
		Shown         windows.Tick       // see showIdleWatermarks; 0: the core's own watermark
	}
	explanation struct {
		coreState
		Known     bool // the core has the pipeline
		Why       pipelines.Why
		End, Mark windows.Tick // of Why, whose JSON has them as texts
		Least     windows.Tick // watermark of the pipeline
	}
	// coreState is what the host of a core says of it.
	coreState struct {
		State, Cause  string
		Position, Lag int64
		Failed        string // why the core has not answered, although it runs
	}
)

func (*getReport) toRunner() {}
func (*explain) toRunner()   {}
func (*getTime) toRunner()   {}

func (m *getReport) topic() string    { return m.Source }
func (m *explain) topic() string      { return m.Source }
func (m *getTime) topic() string      { return m.Source }
func (m *actorKeys) topic() string    { return m.Source }
func (m *actorBacklog) topic() string { return m.Source }

// Answer serves a message about a partition of this process.
func (rn *Runner) Answer(ctx context.Context, m Message) (any, error) {
	switch m := m.(type) {
	case *getReport:
		return rn.reportOn(ctx, m), nil
	case *awaitEnds:
		rn.awaited.note(m)
		return m, nil
	case *actorBacklog:
		return rn.answerActorBacklog(ctx, m)
	case *actorKeys:
		return rn.answerActorKeys(ctx, m)
	case *getTime:
		r := &timeReport{}
		now := windows.TickOf(rn.Group.Clocks().Stamp)
		rn.ask(ctx, m.Source, m.Partition, &r.coreState, func(c *pipelinesCore) {
			if m.Stages {
				r.Stages = c.Measure(m.Pipeline, windows.TickOf(c.now()))
				return
			}
			r.Time, r.Known = c.Time(m.Pipeline, now)
		})
		return r, nil
	case *explain:
		r := &explanation{}
		rn.ask(ctx, m.Source, m.Partition, &r.coreState, func(c *pipelinesCore) {
			if m.Shown != 0 {
				defer c.AssumeWatermark(m.Shown)()
			}
			if m.Subject != nil {
				r.Why, r.Known = c.WhyOf(m.Pipeline, *m.Subject, m.Key, m.WindowEnd, r.Lag)
			} else {
				r.Why, r.Known = c.Why(m.Pipeline, m.Key, m.WindowEnd, r.Lag)
			}
			r.End, r.Mark, r.Least = r.Why.End, r.Why.Mark, c.Watermark(m.Pipeline)
		})
		return r, nil
	}
	return nil, fmt.Errorf("%w: the pipelines received a request of the unknown type %T; check that all nodes run the same version", device.ErrArgument, m)
}

// hostOf returns a source and the host of one of its partitions. Both are nil if that host has not started.
func (rn *Runner) hostOf(topic string, p int32) (*source, *host.Host) {
	if s := rn.sourceOf(topic); s != nil {
		if hosts := s.hosts(); p >= 0 && int(p) < len(hosts) {
			return s, hosts[p]
		}
	}
	return nil, nil
}

// ask calls f on the goroutine of a core, if it runs, and fills in its state. It returns the
// source, nil when that is not here yet.
func (rn *Runner) ask(ctx context.Context, topic string, p int32, st *coreState, f func(*pipelinesCore)) *source {
	s, h := rn.hostOf(topic, p)
	if h == nil {
		st.State = "starting"
		return nil
	}
	status := h.Status()
	*st = coreState{State: status.State, Cause: status.Cause, Position: status.Position, Lag: status.Lag}
	if st.State != "running" {
		return s
	}
	if err := h.Do(ctx, func(c host.Core) { f(c.(*pipelinesCore)) }); err != nil {
		st.Failed = err.Error()
	}
	return s
}

// askOwner sends a message to the process that has the cores of a partition of a source.
func askOwner[R any](ctx context.Context, rn *Runner, p int32, m Message) (r R, err error) {
	owners, book := rn.Group.Owners, rn.bookOf(m.topic(), p)
	var answer any
	if owners == nil || owners.Here(book) {
		answer, err = rn.Answer(ctx, m)
	} else {
		answer, err = owners.Ask(ctx, book, m)
	}
	if err != nil {
		return r, err
	}
	r, ok := answer.(R)
	if !ok {
		return r, fmt.Errorf("internal error: the node that processes partition %d sent a response of the unexpected type %T: %w", book, answer, device.ErrUnavailable)
	}
	return r, nil
}
