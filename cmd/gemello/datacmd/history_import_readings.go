package datacmd

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/typeapi"
	"github.com/gemello/gemello/features/history/editapi"
	"github.com/gemello/gemello/features/history/importfile"
	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

const (
	// maxImportMemory limits the encoded readings of one file.
	maxImportMemory = 2 << 30
	// importClockSlack is how far the hub's clock may be ahead of this machine's clock.
	importClockSlack = 5 * time.Minute
)

// encodedReading is an [editapi.Reading] as JSON.
type encodedReading struct {
	time int64
	json []byte
}

// importBatch collects the readings of a file, and applies the types of their devices.
type importBatch struct {
	get      func(path string, query url.Values, out any) error
	raw      bool // the node applies the types
	progress *cli.Progress
	latest   time.Time // the time after which a reading is in the future

	readings []encodedReading
	bytes    int64
	senders  map[device.Ref]*importSender
	unknown  []string               // the senders that are not registered
	types    map[string]*importType // by name
	older    int64                  // the readings that are older than their devices
	first    []editapi.Reading      // for a dry run
	unfit    map[string]*unfitField // by the name of the field
}

type importSender struct {
	deviceType *importType // nil without a type
	created    int64       // in Unix milliseconds
	// seen counts the equal readings at the time of the sender's last reading.
	time int64
	seen map[[sha256.Size]byte]int
}

type unfitField struct {
	count   int64
	example string
}

func newImportBatch(ctx context.Context, c *cli.AdminClient, p *cli.Progress, raw bool) *importBatch {
	return &importBatch{
		get: func(path string, query url.Values, out any) error {
			return c.Call(ctx, http.MethodGet, path, query, nil, nil, out)
		},
		raw: raw, progress: p, latest: time.Now().Add(importClockSlack),
		senders: map[device.Ref]*importSender{}, types: map[string]*importType{}, unfit: map[string]*unfitField{},
	}
}

// lookUp fills in what the hub knows about a sender.
func (b *importBatch) lookUp(ref device.Ref, s *importSender) error {
	var identity struct{ GenerationID string }
	if err := b.get(cli.DevicePath(ref.Device), nil, &identity); err != nil {
		return err
	}
	s.created = group.CreationOf(identity.GenerationID).UnixMilli()
	var out typeapi.DeviceType
	if err := b.get(cli.DevicePath(ref.Device)+"/type", cli.ModuleParameter(ref.Module), &out); err != nil || out.Type == nil {
		return err
	}
	s.deviceType = b.types[out.Type.Name]
	if s.deviceType != nil {
		return nil
	}
	s.deviceType = &importType{columns: map[string]bool{}}
	b.types[out.Type.Name] = s.deviceType
	return b.get("/types/"+url.PathEscape(out.Type.Name), nil, &typeapi.Details{Definition: &s.deviceType.Type})
}

func (b *importBatch) sender(ref device.Ref) (*importSender, error) {
	if s := b.senders[ref]; s != nil {
		return s, nil
	}
	if err := ref.Valid(); err != nil {
		return nil, err
	}
	s := &importSender{seen: map[[sha256.Size]byte]int{}}
	switch err := b.lookUp(ref, s); {
	case client.StatusOf(err) == http.StatusNotFound:
		b.unknown = append(b.unknown, ref.String())
	case err != nil:
		return nil, fmt.Errorf("cannot look up the type of %s: %w", ref, err)
	}
	b.senders[ref] = s
	return s, nil
}

func (b *importBatch) add(r *importfile.Reading) error {
	s, err := b.sender(device.Ref{Device: r.Device, Module: r.Module})
	if err != nil {
		return err
	}
	out := editapi.Reading{
		DeviceID: r.Device, Module: r.Module, Time: time.UnixMilli(r.Time).UTC(), Body: r.Raw, Encoding: r.Encoding, Properties: r.Properties,
		Decoded: r.Decoded,
	}
	var fields []definition.Field
	if t := s.deviceType; t != nil && b.raw {
		t.tabular = t.tabular || (len(r.Context) > 0 && r.Context[0].Cell != "")
	} else if t != nil {
		fields = t.Fields
		for _, f := range r.Fields {
			t.columns[strings.ToLower(f.Name)] = true
		}
	}
	if r.Raw == nil {
		out.Body = b.body(r, fields)
	}
	if r.Time < s.created {
		b.older++
	}
	if len(b.first) < 5 {
		b.first = append(b.first, out)
	}
	out.ID = s.identify(r)
	if err := out.Check(b.latest); err != nil {
		return err
	}
	encoded := slices.Clone(rest.Marshal(out))
	if b.bytes += int64(len(encoded)); b.bytes > maxImportMemory {
		return fmt.Errorf("the readings up to here take %d GiB of memory; split the file, and import each part", maxImportMemory>>30)
	}
	b.readings = append(b.readings, encodedReading{r.Time, encoded})
	b.progress.Add(1, "readings")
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

// body returns the JSON object of a reading. A value that does not fit its field is null.
func (b *importBatch) body(r *importfile.Reading, fields []definition.Field) []byte {
	body := []byte{'{'}
	for i, f := range append(r.Context, r.Fields...) {
		if i > 0 {
			body = append(body, ',')
		}
		at := slices.IndexFunc(fields, func(field definition.Field) bool { return strings.EqualFold(field.Name, f.Name) })
		if at >= 0 && fields[at].Kind == definition.Text && jsonscan.IsNonFinite(f.Cell) {
			f.JSON = jsontext.AppendString(nil, []byte(f.Cell))
		}
		if at < 0 || string(f.JSON) == "null" {
			body = append(append(jsontext.AppendString(body, []byte(f.Name)), ':'), f.JSON...)
			continue
		}
		field := &fields[at]
		value, _ := jsontext.Parse(f.JSON) // a value that SQL cannot hold is NULL, which fits no field
		if f.Cell != "" && field.Kind == definition.Text && f.JSON[0] != '"' {
			value = windows.StringOf(f.Cell)
		}
		var problem device.ProblemKind
		if body, problem = driver.AppendValue(append(jsontext.AppendString(body, []byte(field.Name)), ':'), field, value); problem == "" {
			continue
		}
		body = append(body, "null"...)
		if b.unfit[field.Name] == nil {
			b.unfit[field.Name] = &unfitField{example: fmt.Sprintf("%.40s on %s", f.JSON, r.Place)}
		}
		b.unfit[field.Name].count++
	}
	return append(body, '}')
}

// historyImport is the output of gemello history import.
type historyImport struct {
	Readings int64     `json:"readings"`
	Devices  int64     `json:"devices"`
	From     time.Time `json:"from"`
	To       time.Time `json:"to"`
	editapi.Imported
	// Unfit counts the values that did not fit the types of their devices.
	Unfit           int64    `json:"unfit"`
	OlderThanDevice int64    `json:"olderThanDevice"`
	Warnings        []string `json:"warnings,omitempty"`

	inPairs bool // some rows have one value each
}

// result describes the readings, of which there must be some.
func (b *importBatch) result(notes []string) historyImport {
	r := historyImport{Readings: int64(len(b.readings)), OlderThanDevice: b.older, Warnings: notes}
	from, to := b.readings[0].time, b.readings[0].time
	for _, e := range b.readings {
		from, to = min(from, e.time), max(to, e.time)
	}
	devices := map[string]bool{}
	for ref := range b.senders {
		devices[ref.Device] = true
	}
	r.Devices, r.From, r.To = int64(len(devices)), time.UnixMilli(from).UTC(), time.UnixMilli(to).UTC()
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
		r.inPairs = r.inPairs || (t.tabular && slices.ContainsFunc(t.Drivers, func(d definition.Driver) bool { return d.Pairs != nil }))
		if warning := t.warning(b.raw); warning != "" {
			r.Warnings = append(r.Warnings, warning)
		}
	}
	return r
}

func (r *historyImport) addNodeWarnings(raw bool) {
	r.Warnings = append(r.Warnings, r.Imported.Warnings...)
	for _, p := range r.Problems {
		r.Warnings = append(r.Warnings, fmt.Sprintf("the drivers had %s with %s (%s), such as: %s", plural.Count(p.Count, "problem"), cmp.Or(p.Field, "whole rows"), p.Kind, p.Example))
	}
	if raw && r.Filled < r.Readings {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%d of %s filled no field of a type; if a type is missing or wrong, apply the right type and run gemello type reread", r.Readings-r.Filled, plural.Count(r.Readings, "row")))
	}
}
