package graph

import (
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sql/pipeline"
)

// Settings caches what a node's settings say about result tables. It is safe for concurrent use.
type Settings struct {
	graph  *settings.View[*Graph]
	stamps *settings.View[map[string]*settings.Stamps]
}

// Follow returns the view of a node's settings.
func Follow(s *settings.Settings) *Settings {
	decodeGraph := func(values map[string][]byte, previous *Graph) *Graph {
		var defs []pipeline.Definition
		for _, key := range slices.Sorted(maps.Keys(values)) {
			var d pipeline.Definition
			if s.ParsePipeline(values[key], &d) == nil { // the node reports a damaged definition
				defs = append(defs, d)
			}
		}
		return New(defs, previous)
	}

	return &Settings{
		graph:  settings.NewView(s, settings.Pipeline, decodeGraph),
		stamps: settings.NewView(s, settings.PipelineStamps, decodeStamps),
	}
}

func decodeStamps(values map[string][]byte, _ map[string]*settings.Stamps) map[string]*settings.Stamps {
	all := map[string]*settings.Stamps{}
	for key, value := range values {
		all[strings.TrimPrefix(key, settings.PipelineStamps)] = new(settings.ParseStamps(value))
	}
	return all
}

// Graph returns the graph of the stored pipelines.
func (s *Settings) Graph() *Graph { return s.graph.Get() }

// Stamps returns the stamps of the stored and the deleted pipelines by name. The caller must not change them.
func (s *Settings) Stamps() map[string]*settings.Stamps { return s.stamps.Get() }

// HasNotes reports whether a change or a restore has ever put rows in doubt.
func (s *Settings) HasNotes() bool {
	for _, stamps := range s.Stamps() {
		if len(stamps.Notes)+len(stamps.Holes) > 0 {
			return true
		}
	}
	return false
}
