package reread

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/shellword"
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
	KeptType     = "keptType"
)

func replaces(outcome string) bool { return outcome == Changed || outcome == Unmatched }

// reader reads rows with a set of types. It is not safe for concurrent use.
type reader struct {
	*Service
	types   *catalog.Set
	repeats cover // its senders take the place of the present twins
	// forced are the sorted IDs of the devices whose messages the type reads, whatever type has read them before.
	forced    []string
	outsiders map[device.Ref]*outsider
	senders   map[device.Ref]*sender
	size      int
	drivers   map[*catalog.Entry]*driver.Reader
	decoder   payload.Decoder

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
	Outsider    bool              `json:"outsider,omitempty"`    // the sender does not have the type, or does not exist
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

// frozenFor returns what the cover of a type stores about the sender.
func (s *sender) frozenFor(name string) frozen {
	if s.t == nil || s.t.Name != name {
		return frozen{Outsider: true}
	}
	return s.frozen
}

func refOf(row *history.Row) device.Ref {
	return device.Ref{Device: string(row.Key), Module: string(row.Module)}
}

func (s *Service) newReader(types *catalog.Set) *reader {
	return &reader{
		Service: s, types: types,
		senders: map[device.Ref]*sender{}, outsiders: map[device.Ref]*outsider{}, drivers: map[*catalog.Entry]*driver.Reader{},
	}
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

// Fit implements [pastsql.Types].
func (s *Service) Fit(ctx context.Context, row *history.Row, field string, value []byte) (name string, fitted []byte, _ error) {
	types, err := s.Catalog.Load(ctx)
	if err != nil {
		return "", nil, err
	}

	t := types.Named(device.Readings(row.Readings).Type())
	if t == nil {
		from, err := s.newReader(types).loadSender(ctx, refOf(row))
		if err != nil {
			return "", nil, err
		}
		t = from.t
	}

	switch {
	case t == nil:
		return "", nil, nil
	case t.Field(field) == nil && t.Compiled != nil && t.Compiled.ReadsMember(field):
		return "", nil, fmt.Errorf("%w: the type %s only computes its readings from %.64q, and they would not follow; name a field that '%s' lists, or void the whole reading",
			device.ErrArgument, t.Name, field, shellword.Gemello("type", "show").Operands(t.Name))
	case t.Field(field) == nil || value == nil:
		return "", nil, nil
	}

	fitted, err = t.Field(field).Fit(value)
	return t.Field(field).Name, fitted, err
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
		clear(r.outsiders)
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
	if f, ok := r.repeats.Senders[ref.Key()]; ok && f.Outsider {
		return &sender{ref: ref}, nil
	} else if ok {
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
	s.Since = doc.Identity.Created().UnixMilli()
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
	}, r.Functions)
}

// judge returns what a reread of a type does with a row, or "" if the row is not of that type. It first
// takes the owner's corrections from the row.
func (r *reader) judge(ctx context.Context, name string, row *history.Row, recorded int64, presentTwins bool) (string, error) {
	if err := r.findSender(ctx, row); err != nil {
		return "", err
	}
	row.Readings = device.Readings(row.Readings).Original()
	t, readBy := r.types.Named(name), device.Readings(row.Readings).Type()

	isMember := r.from.t != nil && r.from.t.Name == name
	isEarlier := recorded < r.from.Since
	isUsable := t != nil && t.Compiled != nil
	isClaimed := isUsable && (readBy == name || has(r.forced, r.from.ref.Device))
	mayBeOfOtherType := !isClaimed && !presentTwins && r.mayBeRetyped(row, recorded)

	switch {
	case !isMember && !isClaimed:
		return "", nil
	case row.ImportedAsReading():
		return KeptImported, nil
	case isEarlier && !isClaimed:
		return KeptEarlier, nil
	case mayBeOfOtherType && readBy != "" && hasFields(row.Readings):
		return KeptType, nil
	case !isMember || isEarlier:
		if err := r.findOutsider(ctx, name, recorded, presentTwins); err != nil {
			return "", err
		}
	}
	index := r.read(row)
	r.readings = bytes.ToValidUTF8(r.readings, []byte("\uFFFD")) // as the history's files have them
	hasNewerTwin := !presentTwins && r.from.TwinChanged != nil && r.from.TwinChanged[index+1] > recorded
	switch {
	case hasNewerTwin && r.hasFailed(row): // such as the driver of a new firmware, on a message of the old one
		return KeptTwin, nil
	case r.hasFailed(row):
		return KeptFailed, nil
	case sameReadings(r.readings, row.Readings) && (readBy == "" || readBy == name):
		return Same, nil
	case hasNewerTwin:
		return KeptTwin, nil
	case mayBeOfOtherType && hasFields(row.Readings) && !hasFields(r.readings):
		return KeptTwin, nil
	case index == driver.Unread:
		return Unmatched, nil
	}
	return Changed, nil
}

// sameReadings ignores [device.Reading.FirstField] and the type, which are not worth rewriting the rows of earlier releases.
func sameReadings(fresh, stored device.Readings) bool {
	return bytes.Equal(fresh, stored) || (len(stored) > 0 && slices.EqualFunc(slices.Collect(fresh.All()), slices.Collect(stored.All()), func(a, b device.Reading) bool {
		return a.Time == b.Time && bytes.Equal(a.JSON, b.JSON) && bytes.Equal(a.Unfit, b.Unfit) && bytes.Equal(a.Error, b.Error)
	}))
}

// hasFailed excuses a batch that has only some unreadable events, unless the row would lose readings.
func (r *reader) hasFailed(row *history.Row) bool {
	isLoss := func(p device.DriverProblem) bool { return p.Kind == driver.Unreadable || p.Kind == driver.TooLarge }
	if !slices.ContainsFunc(r.problems, isLoss) {
		return false
	}

	// Earlier releases stored such a failure as a reading without fields. The error must replace it, or it stays stale.
	stored := valuesOf(row.Readings)
	hidesFailure := len(stored) > 0 && !hasFields(row.Readings) && !slices.ContainsFunc(stored, r.hasNameOfField)
	if hidesFailure {
		return false
	}
	return !hasFields(r.readings) || len(valuesOf(r.readings)) < len(stored)
}

// hasNameOfField reports whether a reading may have a field although it has no [device.Reading.FirstField], like those
// of the oldest releases.
func (r *reader) hasNameOfField(values map[string]any) bool {
	return slices.ContainsFunc(r.from.t.Compiled.FieldNames(), func(name string) bool { return values[name] != nil })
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
