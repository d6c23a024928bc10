package catalog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// ErrNoSource is wrapped by the error of a pipeline that waits for a source topic to be created.
var ErrNoSource = errors.New("no source topic")

// Prepared is a compiled pipeline with what the log has said about its topics.
type Prepared struct {
	Compiled
	Sources []string // the topics whose cores run the pipeline
	Widths  []int32  // the number of partitions of each source, or 0 for as many as it was created with
	Results []string // the existing topics for its rows, partials and marks
	lacks   string   // the missing source, if Err wraps ErrNoSource
	Err     error    // why the pipeline cannot run, or nil
}

// Prepare finds the topics of pipelines and creates the missing result topics. It returns an entry
// for each definition. A result topic that was deleted is created again only with apply, which says
// that the pipelines are about to be applied.
//
// A pipeline may read what another pipeline writes, so Prepare works in rounds. Each round makes one
// request to find topics and one to create topics, for the pipelines that still lack a source.
func (cat *Catalog) Prepare(ctx context.Context, defs []pipelines.Definition, apply bool) []Prepared {
	list := make([]Prepared, len(defs))
	open := make([]int, len(defs))
	for i := range open {
		open[i] = i
	}

	for {
		missing := cat.FindTopics(ctx, defs, list, open, apply)
		cat.retainForRepairs(ctx, defs, list, missing)
		cat.createResults(ctx, list, missing)

		before := len(open)
		open = slices.DeleteFunc(open, func(i int) bool { return !errors.Is(list[i].Err, ErrNoSource) })
		if stuck := len(open) == before; stuck || len(open) == 0 {
			break
		}
	}

	cat.createResults(ctx, list, cat.circleTopics(defs, list, open, apply))
	cat.prepareRepairs(ctx, defs, list)
	return list
}

// mayCreate reports whether a missing result topic may be created. A topic that was deleted after
// the pipeline was stored, in the version written of the settings, comes back only with an apply.
func (cat *Catalog) mayCreate(topic string, written uint64, apply bool) bool {
	return apply || !cat.seen.Deleted(topic, written)
}

// circleTopics returns the topics for which pipelines wait in a circle. A pipeline gets its result topic
// only when its sources exist, so nothing else would create these topics.
func (cat *Catalog) circleTopics(defs []pipelines.Definition, list []Prepared, waiting []int, apply bool) (missing []eventlog.TopicSpec) {
	needs := map[string]string{} // for a result topic, the source that its writer lacks
	for _, i := range waiting {
		written := cat.Settings.Written(settings.Pipeline + defs[i].Name)
		for _, q := range list[i].Topics {
			if cat.mayCreate(q.Into, written, apply) {
				needs[q.Into] = list[i].lacks
			}
		}
	}

	// A topic is in a circle if its needs lead back to it. The limit ends a walk into another circle.
	for topic, next := range needs {
		for steps := 0; next != "" && next != topic && steps < len(needs); steps++ {
			next = needs[next]
		}
		if next == topic {
			missing = append(missing, eventlog.TopicSpec{Name: topic, Partitions: 1})
		}
	}
	return missing
}

// createResults creates topics. If a topic cannot be created, the pipelines that write to it get an error.
func (cat *Catalog) createResults(ctx context.Context, list []Prepared, missing []eventlog.TopicSpec) {
	if len(missing) == 0 || cat.Log.EnsureTopics(ctx, missing...) == nil {
		return
	}

	// Create the topics one by one, so that one topic's fault hinders no other pipeline.
	for _, spec := range missing {
		err := cat.Log.EnsureTopics(ctx, spec)
		if err == nil {
			continue
		}

		for i := range list {
			if p := &list[i]; p.Err == nil && p.Writes(spec.Name) {
				p.Err = CreationError(spec.Name, err)
			}
		}
	}
}

// CreationError explains why a result topic was not created. If the log has refused the topic, the
// user must see the reason, which the API would hide as an internal error.
func CreationError(topic string, err error) error {
	if eventlog.Refused(err) {
		return fmt.Errorf("%w; choose another topic name, or check the rights of the node's Kafka user%.0w", err, device.ErrArgument)
	}
	return fmt.Errorf("cannot create the topic %q: %w", topic, err)
}
