package pipeline

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Format is the format of the payloads that a pipeline reads.
type Format string

// The formats. JSON is empty so that it is left out of stored definitions, whose hashes are the
// IDs of pipelines.
const (
	JSON Format = ""
	CSV  Format = "csv"
	CBOR Format = "cbor"
)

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

// Payload has the settings of a pipeline that say how payloads are read. The zero value is JSON.
type Payload struct {
	Format    Format
	Delimiter string
	Header    Header
	Columns   Columns
}

// Payload returns the payload settings, with their defaults spelled out.
func (d *Definition) Payload() Payload {
	return Payload{d.Format, d.Delimiter, d.Header, d.Columns}.EnsureDefaults()
}

// EnsureDefaults returns the settings with the defaults of CSV spelled out, and with a character
// in place of a delimiter's name.
func (p Payload) EnsureDefaults() Payload {
	if p.Format != CSV {
		return p
	}
	switch strings.ToLower(p.Delimiter) {
	case "", "comma":
		p.Delimiter = ","
	case "semicolon":
		p.Delimiter = ";"
	case "tab", `\t`:
		p.Delimiter = "\t"
	case "space":
		p.Delimiter = " "
	case "pipe":
		p.Delimiter = "|"
	}
	p.Header = cmp.Or(p.Header, Header(strconv.FormatBool(p.Columns == "")))
	return p
}

// String describes the settings for people, such as: csv, delimiter ";", header in each message.
func (p Payload) String() string {
	if p = p.EnsureDefaults(); p.Format != CSV {
		return p.Format.String()
	}
	text := fmt.Sprintf("csv, delimiter %q", p.Delimiter)
	if p.Header == "true" {
		text += ", header in each message"
	}
	if p.Columns != "" {
		text += ", columns " + p.Columns.String()
	}
	return text
}

// Validate checks the settings, with or without their defaults.
func (p Payload) Validate() *Error {
	switch p = p.EnsureDefaults(); p.Format {
	case CSV:
		return p.validateCSV()
	case JSON, CBOR:
	default:
		return &Error{Key: "format", Value: string(p.Format), Allowed: "one of json, csv, cbor"}
	}
	for _, s := range [][2]string{{"delimiter", p.Delimiter}, {"header", string(p.Header)}, {"columns", p.Columns.String()}} {
		if s[1] != "" {
			return &Error{Key: s[0], Value: s[1], Allowed: "no value, because the setting applies only to the format csv"}
		}
	}
	return nil
}

func (p Payload) validateCSV() *Error {
	d, size := utf8.DecodeRuneInString(p.Delimiter)
	if size != len(p.Delimiter) || unicode.IsLetter(d) || unicode.IsDigit(d) || strings.ContainsRune("\"\r\n\x00\ufffd", d) {
		return &Error{Key: "delimiter", Value: p.Delimiter, Allowed: "one character other than a letter, digit, quotation mark or line end, or one of comma, semicolon, tab, space, pipe"}
	}
	names := p.Columns.List()
	if p.Header != "true" && len(names) == 0 {
		return &Error{Key: "header", Value: string(p.Header), Allowed: "true, unless the setting columns lists the names of the columns"}
	}
	seen := make(map[string]bool, len(names))
	for _, name := range names {
		if name == "" || seen[name] || len(seen) == MaxColumns {
			return &Error{Key: "columns", Value: p.Columns.String(), Allowed: fmt.Sprintf("at most %d names, none of them empty or repeated", MaxColumns)}
		}
		seen[name] = true
	}
	return nil
}
