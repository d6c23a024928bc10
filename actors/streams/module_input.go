package streams

// InputUse says how far a pipeline module has come in one of its inputs. All offsets are 0 while the
// pipeline is starting.
type InputUse struct {
	Position int64 // the rows of all earlier records are committed
	Saved    int64 // a restart replays the records from here on, so they cannot be deleted
	Needed   int64 // a lost store would be rebuilt from here; at most Saved
}

// InputUse returns the use of a topic, and whether a pipeline module reads the topic.
func (rn *Runner) InputUse(topic string) (use InputUse, read bool) {
	rn.mu.Lock()
	s := rn.sources[topic]
	rn.mu.Unlock()
	if s == nil {
		// After a restart, the settings have the pipeline before its cores exist.
		defs, _, err := rn.Settings.Pipelines()
		for i := range defs {
			read = read || defs[i].Messages && rn.reads(&defs[i], topic)
		}
		return use, read || err != nil
	}
	if c := s.hosts[0].Committed(); c != nil {
		use.Position = c.Offset
		use.Saved, _ = rn.Group.Floor(topic, 0)
		use.Needed = min(use.Saved, c.OldestNeeded(true))
	}
	return use, s.messages
}

// SaveInput asks the cores of a topic to save their state, which raises InputUse.Saved to their
// position. It does not wait.
func (rn *Runner) SaveInput(topic string, position int64) { rn.Group.RaiseFloor(topic, 0, position) }
