package streams

import (
	"github.com/gemello/gemello/persistence/recovery"
)

// InputUse says how far a pipeline module has come in one of its inputs. All offsets are 0 while the
// pipeline is starting.
type InputUse struct {
	Position int64 // the rows of all earlier records are committed
	Saved    int64 // a restart or a resume replays the records from here on, so they cannot be deleted
	Needed   int64 // an edit would recompute its windows from here; at most Saved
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
			read = read || defs[i].Messages && rn.catalog.Reads(&defs[i], topic)
		}
		return use, read || err != nil
	}
	if c := s.hosts()[0].Committed(); c != nil {
		floor, _ := rn.Group.Floor(topic, 0)
		use = inputUseAt(c, floor)
	}
	return use, s.messages
}

// inputUseAt returns the use of an input at a checkpoint. A core reads on while its pipeline is
// suspended, so the position of a pipeline that is behind counts instead of the core's position. Such
// a pipeline has no saved state either, and replays from its rewind point.
func inputUseAt(c *recovery.Checkpoint, floor int64) InputUse {
	use := InputUse{Position: c.Offset, Saved: floor}
	for i := range c.Pipelines {
		if p := &c.Pipelines[i]; p.Lane.Behind {
			use.Position, use.Saved = min(use.Position, p.Lane.Position), min(use.Saved, p.Rewind)
		}
	}
	use.Needed = min(use.Saved, c.RewindOffset)
	return use
}

// SaveInput asks the cores of a topic to save their state, which raises InputUse.Saved to their
// position. It does not wait.
func (rn *Runner) SaveInput(topic string, position int64) { rn.Group.RaiseFloor(topic, 0, position) }
