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
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// notePipeline looks at a setting of the backup. The settings are sorted, so positions precede pipelines.
func (p *RestorePlan) notePipeline(e *backupfile.Entry) (err error) {
	if name, ok := strings.CutPrefix(e.Key, settings.PipelineCourse); ok {
		p.positions[name], err = parsePosition(e.Value)
		if err != nil {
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
		default: // the backup is from a release without positions
			p.Warnings = append(p.Warnings, warningsWithoutPosition(p.verified.Header.Hub, &d)...)
		}
	}
	return nil
}

// CheckSources returns an error if a log hides a topic in which a pipeline has a position. Without the
// topic's ID, a restore would have to risk either repeated or skipped rows.
func (p *RestorePlan) CheckSources(ctx context.Context, log *eventlog.Log) error {
	var names []string
	for _, at := range p.positions {
		names = slices.AppendSeq(names, maps.Keys(at.TopicIDs))
	}

	slices.Sort(names)

	topics, err := log.Topics(ctx, names...)
	if err != nil {
		// The failed request can hide a denial, which would stop the restore halfway.
		return fmt.Errorf("cannot check where the pipelines continue, so nothing was written; try again: %w", err)
	}

	var denied []string
	for _, name := range slices.Compact(names) {
		if _, err := topics.Info(name); eventlog.Denied(err) {
			denied = append(denied, name)
		}
	}

	if denied == nil {
		return nil
	}
	return fmt.Errorf("cannot check where the pipelines continue, so nothing was written; grant the Kafka user the right Describe on these topics: %s",
		strings.Join(denied, ", "))
}

// restorePipelines adds the courses and stamps of the restored pipelines to the settings.
func (r *restorer) restorePipelines(ctx context.Context) (err error) {
	plan := r.Plan
	markReaders(plan.positioned, plan.positions, r.Now)

	for _, name := range slices.Sorted(maps.Keys(plan.positions)) {
		entries, warnings, err := plan.positions[name].restore(ctx, r.Log, name, r.Now)
		if err != nil {
			return err
		}
		plan.Warnings = append(plan.Warnings, warnings...)
		r.settings = append(r.settings, entries...)
	}

	r.repeats, err = r.findRepeats(ctx)
	if err != nil {
		return err
	}
	hasRows := func(topic string) bool {
		retained, err := r.Log.Offsets(ctx, topic)
		return err == nil && hasRecords(retained)
	}
	if err := r.noteDoubts(hasRows); err != nil {
		return err
	}
	return r.restoreStamps(hasRows)
}
