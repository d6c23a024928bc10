package streams

// Flow says that a query reads one topic and writes another.
type Flow struct{ From, Into string }

// Flows returns the flows of all pipelines in the settings, including those that do not run yet.
func (rn *Runner) Flows() (flows []Flow) {
	defs, _, _ := rn.Settings.Pipelines() // Reconcile reports the error
	for i := range defs {
		t, _ := rn.topicsOf(&defs[i]) // an invalid definition has no queries
		for _, q := range t.queries {
			flows = append(flows, Flow{q.source, q.into})
		}
	}
	return flows
}
