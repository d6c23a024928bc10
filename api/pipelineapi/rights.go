package pipelineapi

import (
	"context"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// permitInputs checks that the user may read every topic that the pipelines read. Otherwise a
// trial would show such a topic, and a pipeline would copy it to a topic that the user may read.
func (a *handlers) permitInputs(c *rest.Call, defs ...pipeline.Definition) error {
	if c.User.May(users.Administer) {
		return nil
	}
	var topics []string
	for i := range defs {
		for _, r := range defs[i].References.List() {
			if r.Topic != "" {
				topics = append(topics, r.Topic)
			}
		}
		for _, use := range sql.TopicUses(defs[i].Query, sql.Options{Inputs: defs[i].Inputs.Map(), Outputs: defs[i].Outputs.Map()}) {
			if !use.Output {
				topics = append(topics, use.Topic)
			}
		}
	}
	return a.Permit(c, users.ReadHub, topics...)
}

// nameRegistries is NameRegistry for all registries of some definitions, which it changes.
func (a *handlers) nameRegistries(ctx context.Context, c *rest.Call, defs []pipeline.Definition) error {
	for i := range defs {
		if err := defs[i].ReplaceRegistries(func(url string) (string, error) { return a.NameRegistry(ctx, c, url) }); err != nil {
			return err
		}
	}
	return nil
}

// checkRegistries is nameRegistries for a check, which stores nothing.
func (a *handlers) checkRegistries(ctx context.Context, c *rest.Call, d *pipeline.Definition) error {
	return d.ReplaceRegistries(func(url string) (string, error) {
		if !c.User.May(users.Administer) {
			return a.NameRegistry(ctx, c, url)
		}
		address, _, _ := pipeline.ParseRegistry(url) // the definition is valid
		return address, nil
	})
}
