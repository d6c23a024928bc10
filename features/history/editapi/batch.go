package editapi

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/importfile"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql/jsontext"
)

const (
	// clockSlack is how far the hub's clock may be ahead of the clock of a command.
	clockSlack = 5 * time.Minute
	// firstReadings is how many readings a dry run shows.
	firstReadings = 5
)

// SenderType is a device type, as the import of a file needs it. Package devicetypes/importing describes the methods.
type SenderType interface {
	TypeName() string
	HasPairs() bool
	Fit(column string, json []byte, cell string) (name string, fitted []byte)
	Warning(raw, tabular bool, columns map[string]bool) string
}

// Sender is what the hub knows about a device or module.
type Sender struct {
	Created time.Time  // of the device
	Type    SenderType // nil without a type
}

// BatchOptions configure [ReadBatch]. All fields but Series and OnReading are required.
type BatchOptions struct {
	importfile.Options
	// LookUp is called once for each sender. It returns [device.ErrNotFound] for a sender that is not registered.
	LookUp func(device.Ref) (Sender, error)
	Now    time.Time
	// MaxBytes limits the encoded readings.
	MaxBytes int64
	// Series sets the readings apart from equal ones of another series, which the import would otherwise skip.
	Series    string
	OnReading func()
}

// encodedReading is a [Reading] as JSON.
type encodedReading struct {
	time int64
	json []byte
}

// Batch has the readings of a file, to which the types of their devices have been applied.
type Batch struct {
	o BatchOptions

	readings []encodedReading
	bytes    int64
	senders  map[device.Ref]*importSender
	unknown  []string               // the senders that are not registered
	types    map[string]*typeUse    // by name
	older    int64                  // the readings that are older than their devices
	first    []Reading              // for a dry run
	unfit    map[string]*unfitField // by the name of the field
}

type importSender struct {
	deviceType *typeUse // nil without a type
	created    int64    // in Unix milliseconds
	// seen counts the equal readings at the time of the sender's last reading.
	time int64
	seen map[[sha256.Size]byte]int
}

type unfitField struct {
	count   int64
	example string
}

// typeUse is the type of some senders of a file.
type typeUse struct {
	SenderType
	columns map[string]bool // of those senders' rows, in lower case
	tabular bool            // some raw rows are JSON objects that were made of the file's columns
}

// ReadBatch reads a whole file, and describes its readings. The description has no results of an import yet.
func ReadBatch(data []byte, o BatchOptions) (*Batch, *FileImported, error) {
	b := &Batch{o: o, senders: map[device.Ref]*importSender{}, types: map[string]*typeUse{}, unfit: map[string]*unfitField{}}
	notes, err := importfile.Read(data, o.Options, b.add)
	if err != nil {
		return nil, nil, err
	}
	return b, b.result(notes), nil
}

// lookUp fills in what the hub knows about a sender.
func (b *Batch) lookUp(ref device.Ref, s *importSender) error {
	known, err := b.o.LookUp(ref)
	if !known.Created.IsZero() { // even if the device lacks the module
		s.created = known.Created.UnixMilli()
	}
	if err != nil || known.Type == nil {
		return err
	}

	name := known.Type.TypeName()
	if b.types[name] == nil {
		b.types[name] = &typeUse{SenderType: known.Type, columns: map[string]bool{}}
	}
	s.deviceType = b.types[name]
	return nil
}

func (b *Batch) sender(ref device.Ref) (*importSender, error) {
	if s := b.senders[ref]; s != nil {
		return s, nil
	}
	if err := ref.Valid(); err != nil {
		return nil, err
	}

	s := &importSender{seen: map[[sha256.Size]byte]int{}}
	switch err := b.lookUp(ref, s); {
	case errors.Is(err, device.ErrNotFound):
		b.unknown = append(b.unknown, ref.String())
	case err != nil:
		return nil, fmt.Errorf("cannot look up the type of %s: %w", ref, err)
	}

	b.senders[ref] = s
	return s, nil
}

// add checks and encodes a row of the file.
func (b *Batch) add(r *importfile.Reading) error {
	s, err := b.sender(device.Ref{Device: r.Device, Module: r.Module})
	if err != nil {
		return err
	}

	out := Reading{
		DeviceID: r.Device, Module: r.Module, Time: time.UnixMilli(r.Time).UTC(), Body: r.Raw, Encoding: r.Encoding, Properties: r.Properties,
		Decoded: r.Decoded,
	}

	var fitting SenderType
	switch t := s.deviceType; {
	case t == nil: // the values stay as they are
	case b.o.Raw: // the type's drivers will read the row
		t.tabular = t.tabular || (len(r.Context) > 0 && r.Context[0].Cell != "")
	default:
		fitting = t
		for _, f := range r.Fields {
			t.columns[strings.ToLower(f.Name)] = true
		}
	}
	if r.Raw == nil {
		out.Body = b.body(r, fitting)
	}

	if r.Time < s.created {
		b.older++
	}
	if len(b.first) < firstReadings {
		b.first = append(b.first, out)
	}

	out.ID = b.o.Series + s.identify(r)
	if err := out.Check(b.o.Now.Add(clockSlack)); err != nil {
		return err
	}

	encoded := slices.Clone(rest.Marshal(out))
	b.bytes += int64(len(encoded))
	if b.bytes > b.o.MaxBytes {
		return fmt.Errorf("the readings up to here take %d MiB of memory; split the file, and import each part", b.o.MaxBytes>>20)
	}
	b.readings = append(b.readings, encodedReading{r.Time, encoded})

	if b.o.OnReading != nil {
		b.o.OnReading()
	}
	return nil
}

// identify returns the ID of a reading. It depends on the file's values alone, so that neither a changed
// type nor another order of the columns makes a reading look new. Equal rows that follow each other are
// different readings, such as two pulses of a meter within one minute.
func (s *importSender) identify(r *importfile.Reading) string {
	parts := []string{string(r.Raw)}
	for _, f := range r.Fields {
		value := string(f.JSON)
		if jsonscan.IsNonFinite(f.Cell) { // earlier releases imported such a cell as text
			value = `"` + f.Cell + `"`
		}
		if strings.Contains(value, ".") && strings.Trim(value, "-.0123456789") == "" { // 21.0 and 21 are one value
			value = strings.TrimSuffix(strings.TrimRight(value, "0"), ".")
		}
		parts = append(parts, f.Name+"\x00"+value)
	}

	slices.Sort(parts)
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))

	if s.time != r.Time {
		s.time = r.Time
		clear(s.seen)
	}
	s.seen[sum]++
	return fmt.Sprint(base64.RawURLEncoding.EncodeToString(sum[:9]), s.seen[sum])
}

// body returns the JSON object of a reading. A value that does not fit its field is null. t may be nil.
func (b *Batch) body(r *importfile.Reading, t SenderType) []byte {
	body := []byte{'{'}
	for i, f := range append(r.Context, r.Fields...) {
		if i > 0 {
			body = append(body, ',')
		}

		name, value := f.Name, []byte(f.JSON)
		if t != nil {
			name, value = t.Fit(f.Name, f.JSON, f.Cell)
		}
		body = append(jsontext.AppendString(body, []byte(name)), ':')
		if value != nil {
			body = append(body, value...)
			continue
		}

		body = append(body, "null"...)
		if b.unfit[name] == nil {
			b.unfit[name] = &unfitField{example: fmt.Sprintf("%.40s on %s", f.JSON, r.Place)}
		}
		b.unfit[name].count++
	}
	return append(body, '}')
}

// FileImported is the outcome of importing a file.
type FileImported struct {
	Readings int64     `json:"readings"`
	Devices  int64     `json:"devices"`
	From     time.Time `json:"from"`
	To       time.Time `json:"to"`
	Imported
	// Unfit counts the values that did not fit the types of their devices.
	Unfit           int64    `json:"unfit"`
	OlderThanDevice int64    `json:"olderThanDevice"`
	Warnings        []string `json:"warnings,omitempty"`

	// InPairs says that some rows have one value each.
	InPairs bool `json:"inPairs,omitempty"`
}

// result describes the readings, of which there must be some.
func (b *Batch) result(notes []string) *FileImported {
	r := &FileImported{Readings: int64(len(b.readings)), OlderThanDevice: b.older, Warnings: notes}

	from, to := b.readings[0].time, b.readings[0].time
	for _, e := range b.readings {
		from, to = min(from, e.time), max(to, e.time)
	}
	r.From, r.To = time.UnixMilli(from).UTC(), time.UnixMilli(to).UTC()

	devices := map[string]bool{}
	for ref := range b.senders {
		devices[ref.Device] = true
	}
	r.Devices = int64(len(devices))

	for _, name := range slices.Sorted(maps.Keys(b.unfit)) {
		u := b.unfit[name]
		r.Unfit += u.count
		r.Warnings = append(r.Warnings, fmt.Sprintf("%s of the field %s did not fit the device's type and became null, such as %s", plural.Count(u.count, "value"), name, u.example))
	}
	if len(b.unknown) > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("the hub does not know %s of the file, such as %s; no type applies to those readings, and no limited user will see them, unless you create the devices and repeat the import", plural.Count(len(b.unknown), "device"), b.unknown[0]))
	}

	for _, name := range slices.Sorted(maps.Keys(b.types)) {
		t := b.types[name]
		r.InPairs = r.InPairs || (t.tabular && t.HasPairs())
		if warning := t.Warning(b.o.Raw, t.tabular, t.columns); warning != "" {
			r.Warnings = append(r.Warnings, warning)
		}
	}
	return r
}

func (r *FileImported) addNodeWarnings(raw bool) {
	r.Warnings = append(r.Warnings, r.Imported.Warnings...)
	for _, p := range r.Problems {
		r.Warnings = append(r.Warnings, fmt.Sprintf("the drivers had %s with %s (%s), such as: %s", plural.Count(p.Count, "problem"), cmp.Or(p.Field, "whole rows"), p.Kind, p.Example))
	}
	if raw && r.Filled < r.Readings {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%d of %s filled no field of a type; if a type is missing or wrong, apply the right type and run gemello type reread", r.Readings-r.Filled, plural.Count(r.Readings, "row")))
	}
}

// Send imports the readings, and adds the outcome to total, also after an error. post makes one request with
// the JSON of an [Import]. done is the share of the readings that were sent before that request.
//
// The readings go day by day, so that the hub writes each day's file once. The newest go first, because only
// the hub knows whether they are in its future.
func (b *Batch) Send(name string, dryRun bool, total *FileImported, post func(body []byte, done float64) (Imported, error)) error {
	if dryRun && !b.o.Raw { // no driver has to run
		total.Examples = b.first
		return nil
	}

	all := b.readings
	slices.SortStableFunc(all, func(a, b encodedReading) int { return cmp.Compare(b.time, a.time) })
	head := fmt.Appendf(nil, `{"id":%q,"name":%s,"raw":%t,"dryRun":%t,"readings":[`, manifest.RandomID(), rest.Marshal(name), b.o.Raw, dryRun)

	for next := 0; next < len(all); {
		body, taken := fillRequest(head, all[next:], total.Import != nil)
		out, err := post(body, float64(next)/float64(len(all)))
		if err != nil {
			return err
		}
		total.Add(&out)
		next += taken
	}

	total.addNodeWarnings(b.o.Raw)
	return nil
}

// fillRequest completes a request with as many of the readings as it may have, and returns their number.
func fillRequest(head []byte, readings []encodedReading, continues bool) (body []byte, taken int) {
	const tail = `],"more":%t,"continues":%t}`
	const room = MaxImportBytes - len(tail) - 2*len("false")

	body = slices.Concat(head, readings[0].json)
	days := 1
	for taken = 1; taken < len(readings); taken++ {
		next := readings[taken]
		if next.time/dayMillis != readings[taken-1].time/dayMillis {
			days++
		}
		if days > MaxImportDays || len(body)+len(next.json)+len(",") > room {
			break
		}
		body = append(append(body, ','), next.json...)
	}
	return fmt.Appendf(body, tail, taken < len(readings), continues), taken
}
