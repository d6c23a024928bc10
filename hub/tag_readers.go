package hub

import (
	"encoding/json"
	"slices"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/actors/routing"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/hub/groups"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// tagReaders returns the readers of tags that belong to no feature.
func (n *nodeServers) tagReaders() []groups.Source {
	s := n.node.SharedSettings()
	return []groups.Source{
		groups.FromSettings(s, settings.Configuration, "configurations", "the configuration", configurationTags),
		groups.FromSettings(s, routing.Setting, "routing", "a route or enrichment", routingTags),
		groups.FromSettings(s, settings.Pipeline, "pipelines", "the pipeline", func(stored *json.RawMessage) (protect.Tags, error) {
			return pipelineTags(s, *stored)
		}),
		groups.FromSettings(s, settings.PipelineCourse, "pipelines", "the pipeline", func(c *storedRuns) (protect.Tags, error) { return c.tags(s) }),
		{Resource: "jobs", Remote: true, List: n.node.JobTagReaders},
		{Resource: "campaigns", Remote: true, List: n.node.Campaigns.TagReaders},
	}
}

func configurationTags(c *device.Configuration) (protect.Tags, error) {
	tags := query.ConditionTags(c.Condition)
	for _, text := range c.Queries {
		q, err := query.Parse(text)
		if err != nil {
			return nil, err
		}
		tags = append(tags, q.Tags()...)
	}
	return tags, nil
}

func routingTags(r *devices.Routing) (tags protect.Tags, _ error) {
	for _, route := range r.Routes {
		condition, err := query.ParseRoute(route.Condition)
		if err != nil {
			return nil, err
		}
		tags = append(tags, condition.Tags(route.Source == devices.SourceTwin || route.Source == devices.SourceLifecycle)...)
	}
	for _, e := range r.Enrichments {
		compiled := twinhistory.NewEnrichment(e.Key, e.Value)
		tags = append(tags, compiled.Tags()...)
	}
	return tags, nil
}

// storedRuns is the part of a [settings.Course] with the earlier definitions of an edited pipeline, which
// read tags until they have written their last rows.
type storedRuns struct {
	Previous []struct{ Definition json.RawMessage }
}

func (c *storedRuns) tags(s *settings.Settings) (all protect.Tags, _ error) {
	for _, run := range c.Previous {
		tags, err := pipelineTags(s, run.Definition)
		if err != nil {
			return nil, err
		}
		all = append(all, tags...)
	}
	return all, nil
}

func pipelineTags(s *settings.Settings, stored []byte) (protect.Tags, error) {
	var d pipeline.Definition
	if err := s.ParsePipeline(stored, &d); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(d.References.List(), func(r pipeline.Reference) bool { return sql.CarriesTwins(r.Topic) }) {
		return protect.Tags{{}}, nil // the compiler does not know the topic behind the columns of reference data
	}
	queries, err := pipelines.Compile(&d, true)
	return sql.Tags(queries...), err
}
