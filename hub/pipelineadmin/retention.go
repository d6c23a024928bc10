package pipelineadmin

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// shortfall says that a source or a result is not kept long enough for the setting repair.
type shortfall struct {
	text    string // with the remedy
	refuses bool   // the retention is shorter than the setting itself, or the topic is compacted
}

// shortfalls compares the setting repair with the retention of the pipeline's topics. It passes over a
// topic whose retention is unknown, because a repair checks its input in any case.
func (p Pipelines) shortfalls(ctx context.Context, d pipeline.Definition) (list []shortfall) {
	if d.Repair == 0 || p.Past == nil {
		return nil
	}
	d = d.EnsureDefaults()
	queries, err := pipelines.Compile(&d, true)
	if err != nil {
		return nil // the apply reports that mistake
	}
	plan, err := sql.RepairPlanOf(queries)
	if err != nil {
		return nil
	}
	var topics []string
	for _, leaf := range sql.Leaves(queries) {
		topics = append(topics, leaf.Source)
	}
	for _, q := range queries {
		topics = append(topics, q.Into)
	}
	seen := map[string]bool{}
	for _, topic := range topics {
		if seen[topic] {
			continue
		}
		seen[topic] = true
		kept, err := p.Past.Keeps(ctx, topic)
		if s := shortfallOf(topic, kept, d.Repair, plan.Reach()); err == nil && s.text != "" {
			if topic != sql.DevicesSource && resource.RequestOf(ctx).Planning() {
				s.refuses = false // an earlier step may raise the retention
			}
			list = append(list, s)
		}
	}
	return list
}

// shortfallOf returns the zero value if a topic is kept long enough for rows that depend on the period reach.
func shortfallOf(topic string, kept pastsql.Kept, repair, reach windows.Tick) shortfall {
	if kept.Compacted {
		return shortfall{fmt.Sprintf("the setting repair needs all records of topic %s, but that topic is compacted; use a topic without compaction", topic), true}
	}
	if kept.Longest() >= (repair + reach).Duration() {
		return shortfall{}
	}
	enough := fmt.Sprintf("%dd", (repair+reach)/windows.Day+1)
	records, remedy := "the records of topic "+topic, fmt.Sprintf(`run "%s"`, shellword.Gemello("topic", "set").Operands(topic).With("--retention", enough))
	if topic == sql.DevicesSource {
		records, remedy = "the messages of devices", "set history.keep to "+enough
		if kept.History == 0 {
			remedy = "turn on the history with history.location, set log.retention to " + enough
		}
	}
	s := shortfall{refuses: kept.Longest() < repair.Duration()}
	s.text = fmt.Sprintf("repair is %s, but the hub keeps %s for only %s", duration.Format(repair.Duration()), records, duration.Format(kept.Longest()))
	if !s.refuses {
		s.text += fmt.Sprintf(", and a row depends on up to %s of input, so a late reading may not correct its row", duration.Format(reach.Duration()))
	}
	s.text += "; " + remedy + ", or lower repair"
	return s
}

// checkRepairs refuses pipelines whose setting repair reaches back further than one of their topics, or whose
// chain does not allow the setting so_far.
func (p Pipelines) checkRepairs(ctx context.Context, defs ...pipeline.Definition) error {
	for _, d := range defs {
		if p.Gateway && d.Repair != 0 {
			return fmt.Errorf("pipeline %q: the setting repair cannot be used on an edge gateway, which keeps no history; remove the setting, or run the pipeline on the hub%.0w", d.Name, pipeline.ErrDefinition)
		}
		for _, s := range p.shortfalls(ctx, d) {
			if s.refuses {
				return fmt.Errorf("pipeline %q: %s%.0w", d.Name, s.text, pipeline.ErrDefinition)
			}
		}
	}

	if p.Repairs == nil {
		return nil
	}
	return p.Repairs.CheckSoFar(ctx, defs)
}

func (p Pipelines) retentionWarnings(ctx context.Context, d pipeline.Definition) (list []pipeline.Warning) {
	for _, s := range p.shortfalls(ctx, d) {
		list = append(list, pipeline.Warning{Kind: pipeline.SourceWarning, Message: s.text})
	}
	return list
}

// NoteRetention adds a note to a topic for each pipeline whose repairs need the topic's records for longer.
func (p Pipelines) NoteRetention(ctx context.Context, d *topicapi.Detail) error {
	all, err := p.Node.Catalog.Repairables()
	if err != nil || p.Past == nil {
		return err
	}
	for i := range all {
		r := &all[i]
		if r.Repair == 0 || !slices.Contains(slices.Concat(r.Sources, r.Results), d.Topic) {
			continue
		}
		kept, err := p.Past.Keeps(ctx, d.Topic)
		if err != nil {
			return err
		}
		if s := shortfallOf(d.Topic, kept, r.Repair, r.Plan.Reach()); s.text != "" {
			d.NotePipeline(r.Name, s.text)
		}
	}
	return nil
}

// LogRetention warns about the configured pipelines whose topics are not kept long enough for their repairs.
// It refuses none, because a retention that was lowered later must not keep a node from starting.
func (p Pipelines) LogRetention(ctx context.Context, logger *slog.Logger, defs []pipeline.Definition) {
	ctx, cancel := context.WithTimeout(ctx, remarksWithin)
	defer cancel()
	for _, d := range defs {
		for _, s := range p.shortfalls(ctx, d) {
			logger.Warn("a pipeline may not do what you intended", "pipeline", d.Name, "warning", s.text)
		}
	}
}

// SourceRetention implements catalog.SourceRetention.
func (p Pipelines) SourceRetention(ctx context.Context, source string) time.Duration {
	if p.Past == nil {
		return 0
	}
	kept, _ := p.Past.Keeps(ctx, source) // 0 stands for unknown
	return kept.Longest()
}
