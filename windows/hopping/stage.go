package hopping

import (
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// Options define a [Stage].
type Options struct {
	// Windows defines the windows and their aggregates. Its Prefix, Scratch and Budget are taken
	// from Storage.
	Windows windows.Options
	Storage stage.Storage
	// Emit receives each group of a closed window.
	Emit func(*windows.Result) error
	// Refuse reports a row of Add whose arguments some aggregates could not take. The aggregates
	// are a bit set.
	Refuse func(row *stage.Row, aggregates uint64)
	// Depends is shared by the stages of a pipeline: see [Stage]. It must not be nil.
	Depends *int64
	// Feeds says that a later stage on this partition may read the emitted rows.
	Feeds bool
}

// Stage is a tumbling or hopping window. The embedded operator provides the methods that need
// no translation, such as Save and Load.
//
// # Windows over windows
//
// A rebuild begins at the oldest record that any open window depends on, and the row of a window
// depends on all records of that window. So before a stage emits, it stores the offset of its oldest
// record in Options.Depends, and the next stage adds the rows with that offset. A rebuild that
// begins there produces again every row that an open window holds.
type Stage struct {
	*windows.Operator
	emit    func(*windows.Result) error
	refuse  func(*stage.Row, uint64)
	depends *int64
	feeds   bool
}

// The core finds these interfaces by type assertions, which would fail silently.
var (
	_ stage.Direct    = (*Stage)(nil)
	_ stage.Scheduled = (*Stage)(nil)
	_ stage.Rester    = (*Stage)(nil)
)

// New returns a stage without state.
func New(o Options) (*Stage, error) {
	o.Windows.Prefix, o.Windows.Scratch, o.Windows.Budget = o.Storage.Prefix, o.Storage.Scratch, o.Storage.Budget
	op, err := windows.New(o.Windows)
	if err != nil {
		return nil, err
	}
	return &Stage{Operator: op, emit: o.Emit, refuse: o.Refuse, depends: o.Depends, feeds: o.Feeds}, nil
}

// Add implements stage.Stage.
func (s *Stage) Add(_ int, row *stage.Row) error {
	if out := s.AddFloats(nil, *s.depends, row.Time, row.Key, row.KeyFloats, row.Values); out.Refused != 0 {
		s.refuse(row, out.Refused)
	}
	return nil
}

// AddRecord implements stage.Direct.
func (s *Stage) AddRecord(offset int64, t windows.Tick, key []byte, args []windows.Value, floats windows.KeyFloats, timeline []byte) windows.Outcome {
	switch {
	case floats.Any():
		return s.AddFloats(timeline, offset, t, key, floats, args)
	case timeline != nil:
		return s.AddFor(timeline, offset, t, key, args)
	}
	return s.Operator.Add(offset, t, key, args)
}

// Advance implements stage.Stage.
func (s *Stage) Advance(watermark windows.Tick) error {
	if s.feeds && s.Due(watermark) {
		*s.depends, _ = s.Oldest()
	}
	return s.Fire(watermark, s.emit)
}

// AdvanceKey implements stage.Direct.
func (s *Stage) AdvanceKey(timeline []byte, watermark windows.Tick) error {
	if s.feeds {
		*s.depends, _ = s.Oldest()
	}
	return s.FireKey(timeline, watermark, s.emit)
}

// Revise implements stage.Direct.
func (s *Stage) Revise() error { return s.FireDirty(s.emit) }

// Size implements stage.Stage.
func (s *Stage) Size() stage.Size {
	return stage.Size{Entries: int64(s.OpenWindows()), Keys: int64(s.OpenKeys()), Memory: s.StateBytes()}
}
