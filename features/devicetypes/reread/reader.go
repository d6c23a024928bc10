package reread

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/twinpath"
	"github.com/gemello/gemello/windows"
)

const (
	// maxCache limits the bytes that a reader keeps of twins, and a job of latest values.
	maxCache = 16 << 20
	// senderBytes estimates the memory of a sender without those values.
	senderBytes = 300
)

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
	repeats cover // its senders take the place of the present twins
	senders map[device.Ref]*sender
	size    int
	drivers map[*catalog.Entry]*driver.Reader
	decoder payload.Decoder

	// The results for the last row.
	from     *sender
	readings device.Readings
	problems []device.DriverProblem
}

type sender struct {
	frozen
	ref        device.Ref
	t          *catalog.Entry // nil without a type
	generation string
	values     []windows.Value // of Twin
}

// frozen is what the readings of a sender depend on, besides its type and its messages.
type frozen struct {
	Since       int64             `json:"since,omitempty"`       // older messages are from an earlier device
	Selected    int64             `json:"selected,omitempty"`    // another type may have read older messages
	Twin        []json.RawMessage `json:"twin,omitempty"`        // the values at the type's twin paths
	TwinChanged []int64           `json:"twinChanged,omitempty"` // by 1 + the index of the driver; nil without Twin
}

func freeze(doc *device.Document, t *driver.Type) frozen {
	f := frozen{Since: doc.Identity.Created().UnixMilli(), Selected: selectedAt(&doc.Twin, t.Selector)}
	for _, path := range t.TwinPaths {
		f.Twin = append(f.Twin, twinpath.AppendJSON(nil, &doc.Twin, path))
	}
	for i := driver.Unread; i < t.DriverCount() && f.Twin != nil; i++ {
		f.TwinChanged = append(f.TwinChanged, max(t.TwinChanged(&doc.Twin, i).UnixMilli(), 0))
	}
	return f
}

func refOf(row *history.Row) device.Ref {
	return device.Ref{Device: string(row.Key), Module: string(row.Module)}
}

func (s *Service) newReader(types *catalog.Set) *reader {
	return &reader{Service: s, types: types, senders: map[device.Ref]*sender{}, drivers: map[*catalog.Entry]*driver.Reader{}}
}

// NewReader implements [pastsql.Types].
func (s *Service) NewReader(ctx context.Context) (func(*history.Row) (pastsql.Typed, error), error) {
	types, err := s.Catalog.Load(ctx)
	if err != nil {
		return nil, err
	}
	r := s.newReader(types)
	return func(row *history.Row) (pastsql.Typed, error) {
		if err := r.findSender(ctx, row); err != nil || r.from.t == nil {
			return pastsql.Typed{}, err
		}
		r.read(row)
		out := pastsql.Typed{Type: r.from.t.Name, Fields: r.from.t.FieldNames(), Readings: r.readings}
		out.Problems = append(out.Problems, r.problems...)
		return out, nil
	}, nil
}

// findSender sets r.from.
func (r *reader) findSender(ctx context.Context, row *history.Row) (err error) {
	ref := refOf(row)
	r.from = r.senders[ref]
	if r.from != nil {
		return ctx.Err()
	}
	r.from, err = r.loadSender(ctx, ref)
	if err != nil {
		return err
	}
	if r.size > maxCache {
		clear(r.senders)
		r.size = 0
	}
	r.senders[ref] = r.from
	r.size += senderBytes
	for _, text := range r.from.Twin {
		value, _ := jsontext.Parse(text) // a twin is valid JSON
		r.from.values = append(r.from.values, value)
		r.size += 5 * len(text)
	}
	return nil
}

func (r *reader) loadSender(ctx context.Context, ref device.Ref) (*sender, error) {
	if f, ok := r.repeats.Senders[ref.Key()]; ok {
		return &sender{frozen: f, ref: ref, t: r.types.Named(r.repeats.Type.Name)}, nil
	}
	doc, err := r.Fleet.Twin(ctx, ref)
	if isMissing(err) || (err != nil && ref.Valid() != nil) {
		return &sender{ref: ref}, nil
	}
	if err != nil {
		return nil, err
	}
	s := &sender{ref: ref, t: r.types.Of(ref.Device, &doc.Twin), generation: doc.Identity.GenerationID}
	if s.t != nil {
		s.frozen = freeze(&doc, s.t.Compiled)
	}
	return s, nil
}

// read sets r.readings and r.problems, and returns the index of the driver.
func (r *reader) read(row *history.Row) (index int) {
	r.readings, index, r.problems = r.readAt(r.readings[:0], row, row.Time)
	return index
}

// readAt overwrites the problems of the previous call.
func (r *reader) readAt(dst device.Readings, row *history.Row, arrival int64) (device.Readings, int, []device.DriverProblem) {
	if r.drivers[r.from.t] == nil {
		r.drivers[r.from.t] = driver.NewReader(r.from.t.Compiled)
	}
	return r.drivers[r.from.t].Read(dst, &driver.Message{
		Sender: r.from.ref, Bag: device.Bag(history.AppendBag(nil, row.Properties)), Body: row.Body,
		Arrival: windows.Tick(arrival) * windows.Millisecond, Twin: r.from.values, Imported: row.Partition < 0,
		Marks: true, // rereads and raw imports wait for the same gate
	}, r.Functions)
}

// judge returns what a reread of a type does with a row, or "" if the sender does not have that type.
func (r *reader) judge(ctx context.Context, name string, row *history.Row, recorded int64, presentTwins bool) (string, error) {
	if err := r.findSender(ctx, row); err != nil {
		return "", err
	}
	switch {
	case r.from.t == nil || r.from.t.Name != name:
		return "", nil
	case row.ImportedAsReading():
		return KeptImported, nil
	case recorded < r.from.Since:
		return KeptEarlier, nil
	}
	index := r.read(row)
	r.readings = bytes.ToValidUTF8(r.readings, []byte("\uFFFD")) // as the history's files have them
	switch {
	case r.hasFailed(row):
		return KeptFailed, nil
	case sameReadings(r.readings, row.Readings):
		return Same, nil
	case !presentTwins && r.from.Twin != nil && r.from.TwinChanged[index+1] > recorded:
		return KeptTwin, nil
	case !presentTwins && r.mayBeRetyped(row, recorded) && r.erases(row):
		return KeptTwin, nil
	case index == driver.Unread:
		return Unmatched, nil
	}
	return Changed, nil
}

// sameReadings ignores [device.Reading.FirstField], which is not worth rewriting the rows of earlier releases.
func sameReadings(fresh, stored device.Readings) bool {
	return bytes.Equal(fresh, stored) || (len(stored) > 0 && slices.EqualFunc(slices.Collect(fresh.All()), slices.Collect(stored.All()), func(a, b device.Reading) bool {
		return a.Time == b.Time && bytes.Equal(a.JSON, b.JSON) && bytes.Equal(a.Unfit, b.Unfit) && bytes.Equal(a.Error, b.Error)
	}))
}

// hasFailed excuses a batch that has only some unreadable events, unless the row would lose readings.
func (r *reader) hasFailed(row *history.Row) bool {
	if !slices.ContainsFunc(r.problems, func(p device.DriverProblem) bool { return p.Kind == driver.Unreadable }) {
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
