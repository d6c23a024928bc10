package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
)

const (
	// positionsTimeout bounds all waits of one backup for pipelines that are starting, switching or behind.
	positionsTimeout = 10 * time.Second
	positionsPoll    = 50 * time.Millisecond
)

// positionSurvey makes the positions of one backup, as [position] describes.
type positionSurvey struct {
	*taker
	waiting context.Context // ends the waits, but not the requests
	cores   map[streams.RunningSource][]streams.CommittedCore
	inputs  catalog.LogRanges // from before the first checkpoint of each topic was read
	behind  map[string]bool   // the topics whose cores have not committed those inputs
}

// gatherPositions adds the position of each pipeline to the settings of the backup, and adds warnings about
// what a restore would lose or repeat to the header.
func (t *taker) gatherPositions(ctx context.Context) error {
	defs := t.definitions()

	waiting, cancel := context.WithTimeout(ctx, positionsTimeout)
	defer cancel()
	s := &positionSurvey{
		taker:   t,
		waiting: waiting,
		cores:   map[streams.RunningSource][]streams.CommittedCore{},
		inputs:  catalog.LogRanges{},
		behind:  map[string]bool{},
	}
	s.awaitSettings()

	var continuing []string // the pipelines that have a position in a topic
	for _, d := range defs {
		at, err := s.positionOf(ctx, d)
		if err != nil {
			return fmt.Errorf("cannot back up the position of pipeline %s: %w", d.Name, err)
		}

		// A position has the key of the pipeline's course, which earlier releases leave out of a restore.
		t.values[settings.PipelineCourse+d.Name], err = json.Marshal(at)
		if err != nil {
			return err
		}

		t.header.Warnings = append(t.header.Warnings, at.warnings(d.Name, t.Log.Remote())...)
		if len(at.TopicIDs) > 0 {
			continuing = append(continuing, d.Name)
		}
	}

	t.header.Warnings = append(t.header.Warnings, repeatWarning(continuing, t.Log.Remote())...)
	return nil
}

// definitions returns the pipelines in the settings of the backup, except for damaged ones.
func (t *taker) definitions() (defs []pipelines.Definition) {
	for _, key := range slices.Sorted(maps.Keys(t.values)) {
		var d pipelines.Definition
		if strings.HasPrefix(key, settings.Pipeline) && t.Settings.ParsePipeline(t.values[key], &d) == nil {
			defs = append(defs, d)
		}
	}
	return defs
}

// awaitSettings waits until the node's sources follow the current settings, or until the backup cannot wait any longer.
func (s *positionSurvey) awaitSettings() {
	version := s.Settings.Version()
	for !s.Pipelines.HasReconciled(version) {
		if !pause.For(s.waiting, positionsPoll) {
			return
		}
	}
}

// positionOf makes steps 1 to 3 of [position] for one pipeline.
func (s *positionSurvey) positionOf(ctx context.Context, d pipelines.Definition) (*position, error) {
	r, err := s.awaitRun(ctx, d, func(r *runAt) bool { return !r.unsettled && !r.unread })
	if err != nil {
		return nil, err
	}
	at := newPosition(r)

	for i := range r.compiled.Plan {
		at.Queries = append(at.Queries, s.describeQuery(ctx, r, i))

		written, err := s.cut(ctx, r, i, at)
		if err != nil {
			return nil, err
		}
		at.Course.Current.Written = append(at.Course.Current.Written, written)
	}

	for _, topic := range r.compiled.SourceTopics() {
		if s.outlastsHub(topic) {
			err = errors.Join(err, s.place(ctx, r, topic, at))
		}
	}

	s.noteLosses(r, at)
	return at, err
}

// newPosition returns a position with the parts of a run that do not depend on its progress.
func newPosition(r *runAt) *position {
	plan := r.compiled.Plan
	return &position{
		Version:  positionVersion,
		TopicIDs: map[string]string{},
		Lookback: reach.LongestLookback(plan),
		Twins:    reach.HasLabels(plan) && catalog.TwinUseOf(plan).Columns,
		Course: settings.Course{
			Current: settings.Run{
				Edited:       true, // the restored run recomputes the state of an earlier run
				Regroups:     r.def.Regroup,
				RegroupsOver: r.def.RegroupOver,
				After:        r.course.Current.After,
				Starts:       map[string][]settings.RunStart{},
				Suspension:   r.course.Current.Suspension,
				Former:       pipeline.Former{StandIn: r.def.Former.StandIn},
			},
			Origin:     map[string][]int64{},
			Began:      r.course.Began,
			Backfilled: r.course.Backfilled,
			From:       r.course.From,
			Gaps:       r.course.Gaps,
		},
	}
}

// outlastsHub reports whether a topic can still exist after a restore.
func (s *positionSurvey) outlastsHub(topic string) bool { return !eventlog.OwnTopic(s.Hub, topic) }
