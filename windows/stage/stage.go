package stage

import (
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/remark"
)

// A Stage is a stream operator on one partition. Like its core, it is deterministic and belongs
// to one goroutine.
//
// # Invariants
//
//   - Rows arrive in any order, but never with a time before the last watermark.
//   - After Advance(w), the stage never emits a row with a time before w. One watermark therefore
//     serves all stages of a partition, which are advanced from the leaves to the root.
//   - The output and its order depend only on the rows. They do not depend on the steps in which the
//     watermark advanced, on when Save was called, or on the memory budget.
//   - Once the watermark is w, all later output depends only on rows that are no older than w
//     minus the operator's reach. A lost store is rebuilt by replaying the input from there.
//
// An error means that state could not be read or written, or comes from the [Output]. The stage
// must then be thrown away. A row that cannot be processed is reported by Output.Fail instead.
type Stage interface {
	// Add takes a row. The side is 1 for the right side of a join, and 0 otherwise.
	Add(side int, row *Row) error
	// Advance emits what the watermark has passed, and forgets state that has expired. It is
	// called after every record, often with an unchanged watermark.
	Advance(watermark windows.Tick) error
	// Due reports whether Advance would emit a row or forget state. While the input is silent, the
	// watermark advances only if a stage is due, and each such advance costs a commit.
	Due(watermark windows.Tick) bool

	// Save writes the changes since the last Save or Load.
	Save(windows.Batch) error
	// Load reads what Save has written into a new stage. The stage may keep the state to read
	// from it later.
	Load(windows.State) error
	// Release gives back the memory budget of a stage that is thrown away.
	Release()

	// Size reports how much state the stage holds. It is called at every commit.
	Size() Size
}

// Size is the amount of state that a stage holds.
type Size struct {
	// Entries counts rows, sessions or windows. Zero means that the stage behaves like a new one.
	Entries int64
	// Keys counts the keys that have state, where the stage knows that number.
	Keys int64
	// Memory and Spilled are in bytes. Spilled is the state that is only on disk.
	Memory, Spilled int64
}

// Output receives what a stage emits. Its arguments need to be valid only during the call.
type Output interface {
	// Row takes a row of a join or of analytic functions. The row's Key is ignored.
	Row(*Row) error
	// Result takes a group of a window.
	Result(*windows.Result) error
	// Fail writes a dead letter about a row. The text says what failed and what to do, and cause
	// classifies the failure.
	Fail(row *Row, cause errkind.Kind, text string)
}

// Storage says where a stage keeps its state.
type Storage struct {
	// Prefix starts every key of the stage, in the store and in scratch space.
	Prefix []byte
	// Budget is the memory that all stages of a node share; nil is unlimited.
	Budget *windows.Budget
	// Scratch takes the state that exceeds the budget; nil keeps that state in memory.
	Scratch windows.Scratch
	// Store is what Save writes to. A stage that was never loaded reads saved state back from it,
	// and then need not keep a copy in scratch space. It may be nil.
	Store windows.State
	// Unsaved, unless it is nil, counts the bytes that the next Save of the core will write. A
	// core is saved early when they are many, because a Save collects them in memory.
	Unsaved *int64
	// Work is how the stage lets its core pause in a long Advance.
	Work Work
	// Remarks receives the values that the stage leaves out. It may be nil.
	Remarks remark.Reporter
	// FormerCounters says that Store may have the state of INCREASE in the layout of the releases up to 0.6.
	FormerCounters bool
}

// Work counts a unit of work that may emit nothing, such as a row, a timer or a comparison. Every loop
// of Advance must report its rounds, unless each round emits. The core may commit meanwhile, and may
// call Size but no other method of the stage. A nil Work does nothing.
type Work func() error

// Done reports one unit. An error must end Advance.
func (w Work) Done() error {
	if w == nil {
		return nil
	}
	return w()
}

// Part returns the storage of one of several structures within a stage.
func (s Storage) Part(name byte) Storage {
	s.Prefix = append(s.Prefix[:len(s.Prefix):len(s.Prefix)], name)
	return s
}
