package stage

import "github.com/gemello/gemello/windows"

// Direct is a [Stage] that aggregates its input on arrival, instead of first sorting the input by
// time. Such a stage can be the first node of a pipeline, where it gets records or partial results
// instead of rows. Unlike rows, these may be older than the watermark, and may have one watermark
// for each key.
//
// A timeline is the tuple of TIMESTAMP BY … OVER, or nil if the query has no such clause.
type Direct interface {
	Stage
	// AddRecord takes the group key and the aggregates' arguments of the record at an offset. The
	// caller reports a refused record, because only the caller has the payload. A storage error is
	// returned by the next Advance.
	AddRecord(offset int64, t windows.Tick, key []byte, args []windows.Value, floats windows.KeyFloats, timeline []byte) windows.Outcome
	// Merge takes a group's partial result from another partition. A malformed partial result
	// changes nothing, and the error wraps windows.ErrState.
	Merge(offset int64, t windows.Tick, key, partial []byte) (windows.Outcome, error)
	// Touch loads the state of the next records' keys into the processor's cache.
	Touch(keys [][]byte)

	// AdvanceKey is Advance for the groups of one timeline.
	AdvanceKey(timeline []byte, watermark windows.Tick) error
	// Revise emits again the rows that late records have changed.
	Revise() error
	// Dirty reports whether Revise would emit a row.
	Dirty() bool
}

// Scheduled is a [Stage] whose windows end at times that are known in advance and are the same for
// all keys. The console draws these windows, and "gemello pipeline why" explains them from their
// times alone.
type Scheduled interface {
	Stage
	// Next returns the time that the watermark must pass before Advance emits a row. A core with
	// many pipelines may skip Advance until then.
	Next() windows.Tick
	// Oldest returns the offset from which a replay rebuilds the state, or false if there is no
	// state. If a pipeline also has other stages, the core uses the operators' reach instead.
	Oldest() (offset int64, ok bool)
	// OpenWindows counts the open windows. Checkpoints store this number, and a recovery compares it.
	OpenWindows() int
	// Open appends the earliest open windows to dst, up to the given number.
	Open(dst []windows.Open, most int) []windows.Open
	// Passed returns the greatest watermark that the stage has seen for any key.
	Passed() windows.Tick
}

// A Rester is a [Stage] that keeps buffers for reuse.
type Rester interface {
	Stage
	// Rest is called while the input is silent, and frees the buffers that are not needed. It must
	// not change what the stage emits or saves.
	Rest()
}
