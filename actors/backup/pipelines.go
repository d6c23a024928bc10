package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// backupPositions adds the position of each pipeline to the settings of a backup. A position has the key
// of the pipeline's course, which earlier releases leave out of a restore.
func (o *Options) backupPositions(ctx context.Context, h *backupfile.Header, values map[string][]byte) error {
	var defs []pipelines.Definition
	for _, key := range slices.Sorted(maps.Keys(values)) {
		var d pipelines.Definition
		if strings.HasPrefix(key, settings.Pipeline) && o.Settings.ParsePipeline(values[key], &d) == nil {
			defs = append(defs, d)
		}
	}
	positions, warnings, err := o.Pipelines.BackupPositions(ctx, defs)
	if err != nil {
		return err
	}
	h.Warnings = append(h.Warnings, warnings...)
	for name, at := range positions {
		if values[settings.PipelineCourse+name], err = json.Marshal(at); err != nil {
			return err
		}
	}
	return nil
}

// backupTopics adds the settings of topics to a header.
func (o *Options) backupTopics(ctx context.Context, h *backupfile.Header) error {
	var internal []string
	for _, t := range o.OwnedTopics {
		internal = append(internal, t.Name)
	}
	if err := takeTopicSettings(ctx, o.Log, h, o.Settings.Get(settings.Retention), internal); err != nil {
		return fmt.Errorf("cannot back up the settings of topics: %w", err)
	}
	return nil
}

// notePipeline looks at a setting of the backup. The settings are sorted, so positions precede pipelines.
func (p *RestorePlan) notePipeline(e *backupfile.Entry) (err error) {
	if name, ok := strings.CutPrefix(e.Key, settings.PipelineCourse); ok {
		if p.positions[name], err = streams.ParseBackupPosition(e.Value); err != nil {
			return fmt.Errorf("cannot read the position of pipeline %.200q: %w", name, err)
		}
	}
	if name, ok := strings.CutPrefix(e.Key, settings.Pipeline); ok {
		p.pipelines = append(p.pipelines, name)
		var d pipelines.Definition
		switch {
		case json.Unmarshal(e.Value, &d) != nil: // the node reports the damaged definition
		case p.positions[d.Name] != nil:
			p.positioned = append(p.positioned, d)
		default:
			p.Warnings = append(p.Warnings, streams.WarningsWithoutPosition(p.verified.Header.Hub, &d)...)
		}
	}
	return nil
}

// CheckSources returns an error if a log hides a topic in which a pipeline has a position. Without the
// topic's ID, a restore would have to risk either repeated or skipped rows.
func (p *RestorePlan) CheckSources(ctx context.Context, log *eventlog.Log) error {
	var names, denied []string
	for _, at := range p.positions {
		names = slices.AppendSeq(names, maps.Keys(at.TopicIDs))
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if _, err := log.Topic(ctx, name); eventlog.Denied(err) { // Restore reports other errors
			denied = append(denied, name)
		}
	}
	if denied == nil {
		return nil
	}
	return fmt.Errorf("cannot check where the pipelines continue, so nothing was written; grant the Kafka user the right Describe on these topics: %s",
		strings.Join(denied, ", "))
}

// restorePositions adds the courses and stamps of the restored pipelines to the settings.
func (r *restore) restorePositions(ctx context.Context) error {
	plan := r.o.Plan
	streams.MarkReaders(plan.positioned, plan.positions, r.o.Now)
	for _, name := range slices.Sorted(maps.Keys(plan.positions)) {
		entries, warnings, err := plan.positions[name].Restore(ctx, r.o.Log, name, r.o.Now)
		if err != nil {
			return err
		}
		plan.Warnings = append(plan.Warnings, warnings...)
		for _, e := range entries {
			r.settings = append(r.settings, eventlog.Record{Topic: r.topics.Settings, Key: []byte(e.Key), Value: e.Value})
		}
	}
	return r.restoreStamps()
}

// restoreStamps gives the restored pipelines new stamps, because a sink's database may have kept their rows.
func (r *restore) restoreStamps() error {
	values := map[string][]byte{}
	for _, s := range r.settings {
		values[string(s.Key)] = s.Value
	}
	for _, name := range r.o.Plan.pipelines {
		var d pipelines.Definition
		if json.Unmarshal(values[settings.Pipeline+name], &d) != nil {
			continue // the node reports the damaged definition
		}
		entries, err := streams.RestoredStamps(&d, values[settings.PipelineStamps+name], r.o.Plan.positions[name], r.o.Now)
		if err != nil {
			return err
		}
		for _, e := range entries {
			r.settings = append(r.settings, eventlog.Record{Topic: r.topics.Settings, Key: []byte(e.Key), Value: e.Value})
		}
	}
	return nil
}

// restoreTopics restores the settings of the topics that are not among those from before the restore.
func (r *restore) restoreTopics(ctx context.Context, before []string) error {
	for i := range r.header.TopicSettings {
		t := &r.header.TopicSettings[i]
		if slices.Contains(before, t.Name) {
			continue
		}
		switch err := restoreTopic(ctx, r.o.Log, t); {
		case eventlog.Refused(err):
			r.o.Plan.Warnings = append(r.o.Plan.Warnings, fmt.Sprintf("%v; give topic %s %d partitions and the settings %v yourself", err, t.Name, t.Partitions, t.Configs))
		case err != nil:
			return fmt.Errorf("cannot restore the settings of topic %s: %w", t.Name, err)
		}
		r.stall.Reset(r.o.StallTimeout)
	}
	return nil
}
