package pipeline

import (
	"cmp"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
)

// Format is the format of the payloads that a pipeline reads.
type Format string

// The formats. JSON is empty so that it is left out of stored definitions, whose hashes are the
// IDs of pipelines.
const (
	JSON      Format = ""
	CSV       Format = "csv"
	CBOR      Format = "cbor"
	Avro      Format = "avro"
	Protobuf  Format = "protobuf"
	Sparkplug Format = "sparkplug"
	Influx    Format = "influx"
	Bytes     Format = "bytes"
)

// Binary reports whether the payloads of a format cannot be written as text.
func (f Format) Binary() bool { return f == CBOR || f.Opaque() }

// Opaque reports whether nothing in a payload shows its format, or where the payload ends.
func (f Format) Opaque() bool { return f == Avro || f == Protobuf || f == Sparkplug || f == Bytes }

func (f Format) String() string { return cmp.Or(string(f), "json") }

// UnmarshalText reads the name of a format in any case. Validate reports an unknown name.
func (f *Format) UnmarshalText(b []byte) error {
	if *f = Format(strings.ToLower(string(b))); *f == "json" {
		*f = JSON
	}
	return nil
}

// Header says whether each CSV message begins with a header: "true", "false", or "" for the
// default, which depends on the columns. In JSON it is a Boolean.
type Header string

// MarshalJSON writes a Boolean.
func (h Header) MarshalJSON() ([]byte, error) { return strconv.AppendBool(nil, h == "true"), nil }

// UnmarshalJSON reads a Boolean.
func (h *Header) UnmarshalJSON(b []byte) error {
	var set *bool
	if err := json.Unmarshal(b, &set); err != nil || set == nil {
		return err
	}
	*h = Header(strconv.FormatBool(*set))
	return nil
}

// UnmarshalText reads true, false or nothing.
func (h *Header) UnmarshalText(b []byte) error {
	if len(b) == 0 {
		*h = ""
		return nil
	}
	set, err := strconv.ParseBool(string(b))
	if err != nil {
		return errors.New("true or false")
	}
	*h = Header(strconv.FormatBool(set))
	return nil
}

// MaxColumns limits the columns of CSV.
const MaxColumns = 4096

// Columns are the names of the columns of CSV. They are kept as the text of a JSON array, so that
// definitions can be compared.
type Columns string

// ColumnsOf returns the columns with these names.
func ColumnsOf(names ...string) Columns {
	if len(names) == 0 {
		return ""
	}
	b, err := json.Marshal(names)
	if err != nil {
		panic(err) // a list of strings
	}
	return Columns(b)
}

// List returns the names in their order.
func (c Columns) List() (names []string) {
	if c == "" || json.Unmarshal([]byte(c), &names) != nil {
		return nil
	}
	return names
}

// MarshalJSON writes an array.
func (c Columns) MarshalJSON() ([]byte, error) { return []byte(cmp.Or(c, "[]")), nil }

// UnmarshalJSON reads an array.
func (c *Columns) UnmarshalJSON(b []byte) error {
	var names []string
	if err := json.Unmarshal(b, &names); err != nil {
		return err
	}
	*c = ColumnsOf(names...)
	return nil
}

// String writes what UnmarshalText reads: the names with commas between them or, where that would
// be ambiguous, the array.
func (c Columns) String() string {
	names := c.List()
	for _, name := range names {
		if strings.ContainsAny(name, `,"`) || strings.TrimSpace(name) != name {
			return string(c)
		}
	}
	return strings.Join(names, ",")
}

// UnmarshalText reads names with commas between them, or a JSON array.
func (c *Columns) UnmarshalText(b []byte) error {
	text := strings.TrimSpace(string(b))
	if text == "" {
		*c = ""
		return nil
	}
	if strings.HasPrefix(text, `["`) {
		if c.UnmarshalJSON(b) != nil {
			return errors.New("comma-separated column names, or a JSON array of names")
		}
		return nil
	}
	names := strings.Split(text, ",")
	for i := range names {
		names[i] = strings.TrimSpace(names[i])
	}
	*c = ColumnsOf(names...)
	return nil
}
