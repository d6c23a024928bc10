package settings

// GraphsReady is present, with the value {}, once all nodes of the hub run pipelines as graphs of
// stages. That build added joins, functions, reference data, twin columns and backfills, which an
// earlier build would refuse or ignore. The setting is never deleted, and it is no part of a backup.
const GraphsReady = "graphs-ready"

// GraphsReadyEntry returns the setting that records that all nodes run pipelines as graphs.
func GraphsReadyEntry() Entry { return Entry{Key: GraphsReady, Value: []byte("{}")} }

// GraphsReady reports whether all nodes of the hub run pipelines as graphs.
func (s *Settings) GraphsReady() bool { return s.Get(GraphsReady) != nil }
