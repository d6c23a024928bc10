package streams

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// source is an input topic with the hosts of its cores. topic, logTime, messages, partitions and shift never change.
type source struct {
	topic      string
	partitions int32                        // of the topic
	shift      int32                        // see shift.go
	hostList   atomic.Pointer[[]*host.Host] // see hosts
	logTime    bool                         // the topic has the log set its timestamps
	messages   bool                         // the topic is an input of a pipeline module
	plan       atomic.Pointer[sourcePlan]
	progress   progress

	recentReports lockedMap[int32, *report] // by partition: see publishReport

	mu      sync.Mutex // guards refused; nothing is called while it is held
	refused map[refusedTopic]refusal
}

// hosts returns the hosts by partition. The caller must not change the slice. For a shuffle topic, the
// next call may return more or fewer hosts: see shuffle_partitions.go.
func (s *source) hosts() []*host.Host {
	if list := s.hostList.Load(); list != nil {
		return *list
	}
	return nil
}

// refusedTopic is a result topic that refuses the rows of a core.
type refusedTopic struct {
	partition int32
	topic     string
}

type refusal struct {
	cause   string
	version uint64 // of the settings that the core ran by
	gone    bool   // the topic was deleted
}

// sourcePlan are the pipelines of one source as of a version of the settings.
type sourcePlan struct {
	version         uint64
	pipelines       []pipelines.Definition
	references      map[string]uint64           // IDs of the newest versions of their reference data, by key
	courses         map[string]*settings.Course // by name, also of other sources' pipelines
	stopped         map[string]string           // see sendersToStop
	awaitsMigration bool                        // nodes of an earlier release may run
	enriched        bool                        // queries see message enrichments

	// byPartition is nil unless the source is a shuffle topic. Its last plan has no pipelines, and also
	// applies to all later partitions.
	byPartition []*sourcePlan
}

// has reports whether the plan has a matching run.
func (p *sourcePlan) has(matches func(*pipelines.Definition) bool) bool {
	for i := range p.pipelines {
		if matches(&p.pipelines[i]) {
			return true
		}
	}
	return false
}

// sameRuns reports whether two plans have the same runs, and start and stop them alike.
func (p *sourcePlan) sameRuns(o *sourcePlan) bool {
	return slices.Equal(p.pipelines, o.pipelines) && maps.Equal(p.stopped, o.stopped) && !slices.ContainsFunc(p.pipelines, func(d pipelines.Definition) bool {
		a, b := p.courses[d.Name], o.courses[d.Name]
		return a != b && !reflect.DeepEqual(a, b)
	})
}

// runningPipeline is a pipeline that hosts have, with the topics that they read.
type runningPipeline struct {
	topics     []string
	definition pipelines.Definition
}

// running returns the pipelines that hosts have.
func (rn *Runner) running() map[pipelines.Run]runningPipeline {
	all := map[pipelines.Run]runningPipeline{}
	rn.mu.Lock()
	defer rn.mu.Unlock()
	for topic, s := range rn.sources {
		for _, d := range s.plan.Load().pipelines {
			run := pipelines.RunOf(&d)
			all[run] = runningPipeline{append(all[run].topics, topic), d}
		}
	}
	return all
}

// widen ends the cores of sources that have got more partitions, or were made again with fewer, so
// that ensureSource starts one for each. They keep their state: see growth.go.
func (rn *Runner) widen(widths map[string]int32) {
	rn.mu.Lock()
	var changed []*source
	for topic, s := range rn.sources {
		if n := widths[topic]; n > 0 && n != s.partitions {
			changed = append(changed, s)
			delete(rn.sources, topic)
		}
	}
	rn.mu.Unlock()
	for _, s := range changed {
		rn.Group.Retire(s.hosts())
	}
}

// ensureSource has a source run the pipelines of a plan, whose results have the topics that are
// there.
func (rn *Runner) ensureSource(ctx context.Context, topic string, p *sourcePlan, there map[string]bool) error {
	rn.mu.Lock()
	s := rn.sources[topic]
	rn.mu.Unlock()
	if rn.catalog.IsShuffle(topic) {
		rn.dividePlan(p)
	}

	if s != nil {
		rn.retrySinks(s, p.pipelines, there)
		added, removed := rn.fitHosts(s, p)
		old := s.plan.Swap(p)
		if err := rn.begin(s, added); err != nil {
			return err
		}
		sameInput := maps.Equal(old.references, p.references) && old.enriched == p.enriched
		if !old.sameRuns(p) || !sameInput || old.awaitsMigration != p.awaitsMigration {
			for _, h := range s.hosts() {
				h.Tell()
			}
		}
		rn.Group.Retire(removed)
		if err := s.readProgress(ctx); err != nil && ctx.Err() == nil {
			rn.Group.Logger.Warn("cannot read the progress of the partitions of a pipeline source; the node tries again in a few seconds", "topic", topic, "err", err)
		}
		return nil
	}

	info, err := rn.Log.Topic(ctx, topic)
	if err != nil {
		return err
	}
	s = &source{topic: topic, partitions: info.Partitions, refused: map[refusedTopic]refusal{}}
	s.messages = !rn.catalog.IsShuffle(topic) && slices.ContainsFunc(p.pipelines, func(d pipelines.Definition) bool { return d.Messages })
	if topic != rn.Topics.DeviceLog && !rn.catalog.IsShuffle(topic) {
		// If the log does not tell, each core learns it from its first record.
		s.logTime, _ = rn.Log.StampsRecords(ctx, topic)
	}
	if err := rn.setUpSource(ctx, s, p); err != nil {
		return err
	}

	ready, err := rn.followGrowth(ctx, s, info)
	if errors.Is(err, errCheckpointHidden) { // no setup error, because an edit would then drop the pipelines' state
		rn.Group.Logger.Warn("the pipelines of a topic that has gained partitions cannot start yet; the node tries again in a few seconds", "topic", topic, "err", err)
		return nil
	}
	if !ready {
		return err
	}
	return rn.begin(s, s.hosts())
}

// setUpSource gives a new source its plan, its shift and its hosts. It does not start the hosts.
func (rn *Runner) setUpSource(ctx context.Context, s *source, p *sourcePlan) error {
	s.plan.Store(p)

	shift, err := rn.findShift(ctx, s)
	if err != nil {
		return err
	}
	s.shift = shift

	rn.fitHosts(s, p)
	return nil
}

// begin starts cores of a source, unless the node stops.
func (rn *Runner) begin(s *source, hosts []*host.Host) error {
	rn.mu.Lock()
	defer rn.mu.Unlock()
	if rn.stopped {
		return fmt.Errorf("the node is shutting down: %w", device.ErrUnavailable)
	}
	rn.sources[s.topic] = s
	for _, h := range hosts {
		rn.Group.Run(rn.ctx, h)
	}
	return nil
}

// sinkFailed suspends the pipelines of a core whose result topic refuses rows
// for good; it reports false when the topic is the hub's own, which is no
// pipeline's fault.
func (rn *Runner) sinkFailed(s *source, p int32, err *eventlog.SinkError) bool {
	found := false
	for _, d := range s.plan.Load().pipelines {
		t, e := rn.catalog.Compile(&d)
		if e == nil && t.Writes(err.Topic) {
			found = true
		}
	}
	if !found {
		return false
	}
	next := `run "gemello pipeline resume" or apply the pipeline again when the topic accepts records`
	if err.Gone() && eventlog.IsActorState(rn.Hub, err.Topic) {
		next = "the topic had the state of an actor, so restore a backup, or apply the pipeline with --restart to start without state"
	} else if err.Gone() {
		next = `run "gemello pipeline resume" or apply the pipeline again to create the topic`
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refused[refusedTopic{p, err.Topic}] = refusal{err.Error() + "; " + next, s.plan.Load().version, err.Gone()}
	return true
}

// refusals returns why result topics refuse the rows of a core, by topic.
func (s *source) refusals(p int32) map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	by := map[string]string{}
	for t, r := range s.refused {
		if t.partition == p {
			by[t.topic] = r.cause
		}
	}
	return by
}

// retrySinks lets suspended pipelines try their result topics again that were applied again
// since, or whose topic was deleted and is there. That they were applied shows in the settings,
// whichever process did it.
func (rn *Runner) retrySinks(s *source, defs []pipelines.Definition, there map[string]bool) {
	applied := map[string]uint64{} // by topic written to
	for i := range defs {
		t, err := rn.catalog.Compile(&defs[i])
		if err != nil {
			continue
		}
		written := rn.Settings.Written(settings.Pipeline + defs[i].Name)
		for _, topic := range t.States {
			applied[topic] = written
		}
		for _, q := range t.Topics {
			applied[q.Into] = max(applied[q.Into], written)
			if q.TwoStages {
				applied[t.Shuffle.Name] = max(applied[t.Shuffle.Name], written)
			}
		}
	}
	s.mu.Lock()
	before := len(s.refused)
	maps.DeleteFunc(s.refused, func(t refusedTopic, r refusal) bool { return applied[t.topic] > r.version || r.gone && there[t.topic] })
	retry := len(s.refused) < before
	s.mu.Unlock()
	if retry {
		for _, h := range s.hosts() {
			h.Tell()
		}
	}
}

// shuffleSources returns the shuffle topics that pipelines are running on.
func (rn *Runner) shuffleSources() (list []*source) {
	rn.mu.Lock()
	defer rn.mu.Unlock()
	for _, topic := range rn.Topics.Shuffles {
		if s := rn.sources[topic]; s != nil {
			list = append(list, s)
		}
	}
	return list
}
