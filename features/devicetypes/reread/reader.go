package reread

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/twinpath"
	"github.com/gemello/gemello/windows"
)

// maxCache limits the bytes that a reader keeps of twins, and a job of latest values.
const maxCache, senderBytes = 16 << 20, 300

// The outcomes of a message, which are the keys of [Status.Counts].
const (
	Changed      = "changed"
	Same         = "same"
	Unmatched    = "unmatched" // changed, and no driver's condition holds
	KeptImported = "keptImported"
	KeptFailed   = "keptFailed"
	KeptTwin     = "keptTwin"
	KeptEarlier  = "keptEarlier"
)

func replaces(outcome string) bool { return outcome == Changed || outcome == Unmatched }

// reader reads rows with a set of types. It is not safe for concurrent use.
type reader struct {
	*Service
	types   *catalog.Set
	senders map[device.Ref]*sender
	size    int
	drivers map[*catalog.Entry]*driver.Reader
	decoder payload.Decoder

	// The results for the last row.
	from     *sender
	readings device.Readings
	problems []driver.Problem
}

type sender struct {
	ref         device.Ref
	t           *catalog.Entry // nil without a type
	generation  string
	created     int64
	twin        []windows.Value
	twinChanged []int64 // by 1 + the index of the driver
}

func (s *Service) newReader(types *catalog.Set) *reader {
	return &reader{Service: s, types: types, senders: map[device.Ref]*sender{}, drivers: map[*catalog.Entry]*driver.Reader{}}
}

// NewReader implements [pastsql.Types].
func (s *Service) NewReader(ctx context.Context) (func(*history.Row) (pastsql.Typed, error), error) {
	types, err := s.Catalog.Load(ctx)
	r := s.newReader(types)
	return func(row *history.Row) (pastsql.Typed, error) {
		if err := r.findSender(ctx, row); err != nil || r.from.t == nil {
			return pastsql.Typed{}, err
		}
		r.read(row)
		out := pastsql.Typed{Type: r.from.t.Name, Fields: r.from.t.FieldNames(), Readings: r.readings}
		for _, p := range r.problems {
			out.Problems = append(out.Problems, pastsql.Problem{Kind: string(p.Kind), Field: p.Field, Count: p.Count, Example: p.Example})
		}
		return out, nil
	}, err
}

func (r *reader) findSender(ctx context.Context, row *history.Row) error {
	ref := device.Ref{Device: string(row.Key), Module: string(row.Module)}
	r.from = r.senders[ref]
	if r.from != nil {
		return ctx.Err()
	}
	doc, err := r.Fleet.Twin(ctx, ref)
	if err != nil && ref.Valid() == nil && !errors.Is(err, device.ErrNotFound) && !errors.Is(err, device.ErrModuleNotFound) {
		return err
	}
	s, size := &sender{ref: ref}, 0
	if t := r.types.Of(ref.Device, &doc.Twin); t != nil && err == nil {
		s.t, s.generation, s.created = t, doc.Identity.GenerationID, doc.Identity.Created().UnixMilli()
		s.twin, size = twinpath.Values(&doc.Twin, t.Compiled.TwinPaths)
		for i := driver.Unread; i < t.Compiled.DriverCount(); i++ {
			s.twinChanged = append(s.twinChanged, t.Compiled.TwinChanged(&doc.Twin, i).UnixMilli())
		}
	}
	if r.size > maxCache {
		r.senders, r.size = map[device.Ref]*sender{}, 0
	}
	r.from, r.senders[ref], r.size = s, s, r.size+senderBytes+4*size
	return nil
}

// read returns the index of the driver.
func (r *reader) read(row *history.Row) (index int) {
	if r.drivers[r.from.t] == nil {
		r.drivers[r.from.t] = driver.NewReader(r.from.t.Compiled)
	}
	r.readings, index, r.problems = r.drivers[r.from.t].Read(r.readings[:0], &driver.Message{
		Sender: r.from.ref, Bag: device.Bag(history.AppendBag(nil, row.Properties)), Body: row.Body,
		Arrival: windows.Tick(row.Time) * windows.Millisecond, Twin: r.from.twin, Imported: row.Partition < 0,
	}, r.Functions)
	return index
}

// judge returns what a reread of a type does with a row, or "" if the sender does not have that type.
func (r *reader) judge(ctx context.Context, name string, row *history.Row, recorded int64, presentTwins bool) (string, error) {
	switch err := r.findSender(ctx, row); {
	case err != nil || r.from.t == nil || r.from.t.Name != name:
		return "", err
	case row.ImportedAsReading():
		return KeptImported, nil
	case recorded < r.from.created:
		return KeptEarlier, nil
	}
	index := r.read(row)
	r.readings = bytes.ToValidUTF8(r.readings, []byte("\uFFFD")) // as the history's files have them
	switch {
	case r.hasFailed(row):
		return KeptFailed, nil
	case bytes.Equal(r.readings, row.Readings):
		return Same, nil
	case !presentTwins && r.from.twinChanged[index+1] > recorded:
		return KeptTwin, nil
	case index == driver.Unread:
		return Unmatched, nil
	}
	return Changed, nil
}

// hasFailed excuses a batch that has only some unreadable events, unless the row would lose readings.
func (r *reader) hasFailed(row *history.Row) bool {
	if !slices.ContainsFunc(r.problems, func(p driver.Problem) bool { return p.Kind == driver.Unreadable }) {
		return false
	}
	good := len(valuesOf(r.readings))
	wholeMessage := good == bytes.Count(r.readings, []byte("\n")) // no event has an error of its own
	return wholeMessage || good < max(len(valuesOf(row.Readings)), 1)
}

// stored returns what queries see of a row, also if its sender had no type.
func (r *reader) stored(row *history.Row) (all device.Readings) {
	if len(row.Readings) > 0 {
		return row.Readings
	}
	r.decoder.Reset(row.Body)
	batch, _ := r.decoder.Decode(&payload.Format{})
	for i := range batch.Events {
		all = all.Append(0, bytes.ReplaceAll(bytes.TrimSpace(batch.Events[i].JSON), []byte("\n"), []byte(" ")))
	}
	return all
}
