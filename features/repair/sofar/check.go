package sofar

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows/remark"
)

// Check refuses definitions with which the open windows of some pipeline could not be computed.
func (s *Service) Check(ctx context.Context, defs []pipeline.Definition) error {
	// A folder applies a writer before its readers, and its dry run does not see the folder's other pipelines.
	request := resource.RequestOf(ctx)
	if request.InFolder && request.DryRun {
		return nil
	}

	before := s.o.Doubts.Settings().Graph()
	isApplied := func(name string) bool {
		return slices.ContainsFunc(defs, func(d pipeline.Definition) bool { return d.Name == name })
	}

	all := slices.Clone(defs)
	for _, name := range before.Names() {
		if !isApplied(name) {
			all = append(all, before.Pipeline(name).Definition)
		}
	}
	if !slices.ContainsFunc(all, func(d pipeline.Definition) bool { return d.SoFar }) {
		return nil
	}

	after := graph.New(all, before)
	for _, name := range after.Names() {
		err := obstacleTo(after, name)
		switch {
		case err == nil:
		case isApplied(name):
			return fmt.Errorf("pipeline %q: the setting so_far cannot be used, because %w%.0w", name, err, pipeline.ErrDefinition)
		case !request.InFolder && obstacleTo(before, name) == nil:
			return fmt.Errorf("the pipeline %q has the setting so_far, which would no longer work, because %w%.0w", name, err, pipeline.ErrDefinition)
		}
	}
	return nil
}

// obstacleTo returns why the chain of a pipeline rules out its setting so_far, or nil.
func obstacleTo(g *graph.Graph, name string) error {
	p := g.Pipeline(name)
	if p == nil || !p.SoFar || p.Plan == nil { // the check of the setting repair has the better error
		return nil
	}

	for _, o := range p.Outputs {
		if _, err := g.OpenBranches(o); err != nil {
			return err
		}
	}
	return nil
}

// Describe adds a remark to each pipeline whose open windows cannot be computed, because a folder or a configuration
// file has changed its chain.
func (s *Service) Describe(list []pipelineapi.Pipeline) {
	g := s.o.Doubts.Settings().Graph()
	for i := range list {
		p := &list[i]
		err := obstacleTo(g, p.Name)
		if err == nil {
			continue
		}

		text := "queries lack the open windows, because " + err.Error()
		p.Remarks = slices.Insert(p.Remarks, 0, text)
		p.Problems = warning.Merge(p.Problems, warning.Problem{
			Code: "openRowsMissing", Subject: remark.Subject(p.Name), Severity: warning.Minor, Details: []string{text},
			Message: warning.Clause(text), Action: "correct the chain of pipelines, or remove the setting so_far",
		})
	}
}
