package host

import (
	"context"
	"errors"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/persistence/snapshot"
	"github.com/gemello/gemello/persistence/store"
	"github.com/gemello/gemello/windows"
)

// Core is what a host runs: one of the two cores of a partition behind the little that
// differs between them.
type Core interface {
	// Apply handles the record at the core's position and moves past it. An
	// error means that state could not be read or spilled: the term ends.
	Apply(*partition.Record) error
	// Skip moves the position over offsets that hold no data records.
	Skip(next int64)
	Position() int64
	// Touch names the keys of the records that come next; it changes nothing.
	Touch(keys [][]byte)
	// Stamp says when what follows is read, and the estimate of the arrival clock
	// then; Tick advances that clock of an idle, caught-up partition to the
	// estimate, or to the wall clock where arrival is the first read.
	Stamp(estimate, wall windows.Tick)
	Tick(estimate, wall windows.Tick) error
	// Arrival is the arrival clock.
	Arrival() windows.Tick
	// Replay applies one journal entry.
	Replay(partition.Entry) error
	// Suppress turns outputs and replies off while committed input is replayed.
	Suppress(bool)
	// Effects are those since the last Take; Take swaps in the given empty ones.
	Effects() *partition.Effects
	Take(*partition.Effects) *partition.Effects
	// Checkpoint fills in what the core knows: clocks, rewind point, plans.
	Checkpoint(*recovery.Checkpoint)
	// Check compares the recovered state with the checkpoint's figures.
	Check(*recovery.Checkpoint) error
	// Save writes all changes since the last Save or Load.
	Save(windows.Batch) error
	// Unsaved counts the records that a restart would have to replay.
	Unsaved() int64
	// Close gives back what the core shares with others.
	Close()
}

// Hooks are what differs between the kinds of cores. All are called on the host's
// goroutine.
type Hooks interface {
	// Restore builds the core for a term: from the store when its applied point
	// is usable, else from the log. It returns the offset to replay from.
	Restore(context.Context, Restoring) (Core, int64, error)
	// Reapplied reports whether all that the core runs was applied again since a checkpoint, from
	// which it can't go on.
	Reapplied(*recovery.Checkpoint) bool
	// Differs reports whether the core is not as it should be. Change then makes it so,
	// behind a barrier, and reports whether there was anything to do.
	Differs(Core) bool
	Change(Core) (bool, error)
	// Began is told of the core of a new term before that serves anything, Noted when
	// it has moved on.
	Began(Core)
	Noted(Core)
	// Applied takes the effects that need not wait for a commit.
	Applied(*partition.Effects)
	// Look publishes figures, now and then. Of a core that has caught up it may also
	// append records about what time alone brings; it changes nothing.
	Look(c Core, caughtUp bool)
	// Refused is told that a topic does not take the core's rows, and reports whether
	// that was seen to.
	Refused(context.Context, *eventlog.SinkError) bool
}

// Restoring is what a term knows before its core exists.
type Restoring struct {
	Checkpoint *recovery.Checkpoint // nil: nothing was ever committed
	Store      *store.Store
	Applied    store.Applied
	Usable     bool // the store holds a state at or below the checkpoint
	// OldStore says that a replay from the store would be long, or would lack input or journal entries.
	OldStore bool
	Input    Retained
	SourceID [16]byte // of the input topic of a pipelines core
	// MayLose lets a pipeline continue although its state cannot be rebuilt.
	MayLose bool
	// LoadSnapshot reads a snapshot into the store, and reports false if the snapshot is damaged. The
	// core may call it for as long as the term lasts.
	LoadSnapshot func(recovery.Snapshot, snapshot.Target) (ok bool, err error)
	// Copying says that the owner of the core goes on committing. What can't be read as it
	// was at the checkpoint is ErrMovedOn then.
	Copying bool
	// Yield lets the cores of other topics work if this core's time slice is over. The core may call
	// it in the middle of any call from its host, which does not touch the core meanwhile.
	Yield func()
	// Pause is Yield between two pieces of a long step. If mayCommit is set, the host also commits and
	// answers requests, but it neither saves nor changes the core. An error must end the step.
	Pause func(mayCommit bool) error
}

// ErrMovedOn: the owner of a core has committed while its state was read for a copy.
var ErrMovedOn = errors.New("this node's copy of the partition's state is out of date because the partition's current owner has committed new data")
