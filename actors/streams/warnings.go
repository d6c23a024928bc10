package streams

import "github.com/gemello/gemello/actors/partition/pipelines"

// logWarnings logs the compiler's warnings about each pipeline once: when this node first sees the
// pipeline, at startup or later, and again when its definition changes.
func (rn *Runner) logWarnings(defs []pipelines.Definition, list []prepared) {
	logged := map[pipelines.Definition]bool{}
	for i, d := range defs {
		if len(list[i].warnings) == 0 {
			continue
		}
		if logged[d] = true; rn.warned[d] {
			continue
		}
		for _, w := range list[i].warnings {
			rn.Group.Logger.Warn("the query of a pipeline may not do what was intended", "pipeline", d.Name, "warning", w)
		}
	}
	rn.warned = logged
}
