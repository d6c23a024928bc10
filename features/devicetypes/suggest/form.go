package suggest

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/draft"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/unwrap"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// The limits of the work for one message.
const (
	maxText    = 256 << 10 // after decompression
	maxEvents  = 50
	maxColumns = definition.MaxFields // of CSV
)

// form is a group of messages that one driver reads.
type form struct {
	title    string // names the form in notes, and tells it from other forms
	settings definition.Driver
	// prefix begins the names of the form's fields, which keeps the fields of components apart.
	prefix string
	// unnamed is set for CSV without a header line.
	unnamed bool
	ownTime string // the time of an element, which is better than that of its batch

	messages []*message
	driver   *draft.Driver
	times    map[string]bool // the keys of the members that the driver's time reads
}

// message is a sample with the values of its events.
type message struct {
	*driver.Sample
	events [][]leaf
	outer  []leaf // what a condition can read, if the payload is one JSON object
}

// formOf returns the form of a message and its events as JSON. If no driver can read the message, the form
// is nil, and the reason is a note.
func formOf(s *driver.Sample, body []byte) (f *form, events [][]byte, reason string) {
	const binary = "binary messages have no driver; add one with the format cbor, protobuf, or bytes with a decoder. They come from"
	f = &form{title: "JSON"}
	if events = decode(f, s, body); events != nil {
		if component := s.Properties["$.sub"]; draft.Usable(component) {
			f.title, f.prefix, f.settings.When = f.title+" of the component "+component, component, draft.Component+" = "+draft.Quote(component)
		}
		return f, events, ""
	}
	text, _, fault := new(payload.Format).Decompress(body, maxText)
	if fault != nil || len(text) > 0 && !payload.IsText(text) {
		return nil, nil, binary
	}
	text = bytes.Trim(text, "\ufeff\x00 \t\r\n")
	if len(text) > 0 && !bytes.ContainsAny(text[:1], "{[<") {
		for _, f := range []*form{{title: "line protocol", settings: definition.Driver{Format: pipeline.Influx}}, csvForm(text, s)} {
			if f != nil {
				if events = decode(f, s, body); events != nil {
					return f, events, ""
				}
			}
		}
	}
	return nil, nil, "some messages are neither JSON objects nor CSV nor line protocol, and have no driver. They come from"
}

// decode returns the first events of a payload, or nil unless they are all objects.
func decode(f *form, s *driver.Sample, body []byte) (events [][]byte) {
	settings := f.settings.Payload()
	if settings.Validate() != nil {
		return nil
	}
	var decoder payload.Decoder
	format := payload.NewFormat(settings)
	decoder.Reset(body)
	batch, fault := decoder.Decode(&format)
	if fault != nil {
		return nil
	}
	if format.IsJSON() && len(batch.Events) > 0 && unwrap.ParseUplink(body, batch.Events) == nil { // an uplink's arrays describe the radio
		batch.Events = unwrapJSON(f, unwrap.Batch{Batch: batch}, windows.TickOf(s.Arrival))
	}
	for _, e := range batch.Events[:min(len(batch.Events), maxEvents)] {
		if e.Err != nil || !isObject(e.JSON) {
			return nil
		}
		events = append(events, e.JSON)
	}
	return events
}

// csvForm returns nil for a text that does not look like CSV.
func csvForm(text []byte, s *driver.Sample) *form {
	first, rest, _ := bytes.Cut(text, []byte("\n"))
	delimiter := ","
	if i := slices.IndexFunc([]byte("\t;|"), func(c byte) bool { return bytes.IndexByte(first, c) >= 0 }); i >= 0 {
		delimiter = "\t;|"[i : i+1] // before the comma, which may then be a decimal comma
	}
	r := csv.NewReader(bytes.NewReader(first))
	r.Comma, r.LazyQuotes = rune(delimiter[0]), true
	cells, err := r.Read()
	if err != nil || len(cells) > maxColumns {
		return nil
	}
	f := &form{settings: definition.Driver{Format: pipeline.CSV}}
	if delimiter != "," {
		f.settings.Delimiter = delimiter
	}
	switch hasData, topic := slices.ContainsFunc(cells, isData), topicEnd(s); {
	case !hasData && len(rest) > 0:
		f.title = fmt.Sprintf("CSV with a header line and the delimiter %q", delimiter)
	case len(cells) == 1 && draft.Usable(topic): // each topic has its own quantity
		f.title, f.settings.Columns = "values on the topic "+topic, []string{strings.ReplaceAll(topic, "/", "_")}
		f.settings.When = fmt.Sprintf("%s LIKE %s", property("topic"), draft.Quote("%/"+strings.NewReplacer("[", "[[]", "%", "[%]", "_", "[_]").Replace(topic)))
	case hasData:
		f.title, f.unnamed = fmt.Sprintf("CSV with %d columns and the delimiter %q", len(cells), delimiter), true
		for i := range cells {
			f.settings.Columns = append(f.settings.Columns, fmt.Sprintf("column%d", i+1))
		}
	default:
		return nil
	}
	return f
}

// isData reports whether a cell is unlikely to be the name of a column.
func isData(cell string) bool {
	cell = strings.TrimSpace(cell)
	_, isNumber := windows.ParseNumber(strings.Replace(cell, ",", ".", 1))
	_, isTime := windows.ParseTime(cell)
	return isNumber || isTime || fits(definition.Boolean, windows.StringOf(cell))
}

// topicEnd returns the levels of a message's topic that follow the name of the device. If no level has the
// device's ID, the name is taken to be the second level, as in shellies/NAME/relay/0.
func topicEnd(s *driver.Sample) string {
	levels := strings.Split(s.Properties["topic"], "/")
	if len(levels) < 2 {
		return ""
	}
	name := cmp.Or(slices.Index(levels, s.Device)+1, 2)
	return strings.Join(levels[min(name, len(levels)-1):], "/")
}

// property returns the expression for an application property.
func property(name string) string {
	return "GetMetadataPropertyValue(devices, " + draft.Quote("[User].["+name+"]") + ")"
}
