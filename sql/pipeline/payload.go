package pipeline

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Source is the text of a .proto file, an Avro schema or a JavaScript decoder. In YAML and flags, it is the name
// of a file, which the program that reads the YAML or the flags replaces with the file's text.
type Source string

// MaxSourceBytes limits a [Source].
const MaxSourceBytes = 128 << 10

// Payload has the settings of a pipeline that say how payloads are read. The zero value is JSON.
type Payload struct {
	Format    Format
	Delimiter string
	Header    Header
	Columns   Columns
	Proto     Source
	Message   string
	Precision string
	Decoder   Source
	Schema    Source
	Registry  string
}

// Payload returns the payload settings, with their defaults spelled out.
func (d *Definition) Payload() Payload {
	p := Payload{d.Format, d.Delimiter, d.Header, d.Columns, d.Proto, d.Message, d.Precision, d.Decoder, d.Schema, d.Registry}
	return p.EnsureDefaults()
}

// IsJSON reports whether the payloads are JSON without a registry's framing.
func (p Payload) IsJSON() bool { return p.Format == JSON && p.Registry == "" }

// EnsureDefaults returns the settings with their defaults spelled out, and with a character
// in place of a delimiter's name.
func (p Payload) EnsureDefaults() Payload {
	if p.Format == Influx {
		p.Precision = cmp.Or(p.Precision, "ns")
	}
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
	switch p = p.EnsureDefaults(); {
	case p.Registry != "":
		return p.Format.String() + ", registry " + p.Registry
	case p.Schema != "":
		return "avro, with a schema file"
	case p.Message != "":
		return "protobuf, message " + p.Message
	case p.Precision != "":
		return "influx, precision " + p.Precision
	case p.Decoder != "":
		return "bytes, with a decoder"
	case p.Format != CSV:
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

// Validate checks the settings, with or without their defaults. It does not compile a [Source].
func (p Payload) Validate() *Error {
	switch p = p.EnsureDefaults(); p.Format {
	case JSON, CSV, CBOR, Avro, Protobuf, Sparkplug, Influx, Bytes:
	default:
		return &Error{Key: "format", Value: string(p.Format), Allowed: "one of json, csv, cbor, avro, protobuf, sparkplug, influx, bytes"}
	}
	for _, s := range []struct {
		key, value string
		of         Format
	}{
		{"delimiter", p.Delimiter, CSV}, {"header", string(p.Header), CSV}, {"columns", p.Columns.String(), CSV},
		{"proto", string(p.Proto), Protobuf}, {"message", p.Message, Protobuf},
		{"precision", p.Precision, Influx}, {"decoder", string(p.Decoder), Bytes}, {"schema", string(p.Schema), Avro},
	} {
		if s.value != "" && s.of != p.Format {
			return &Error{Key: s.key, Value: s.value, Allowed: "no value, because the setting applies only to the format " + s.of.String()}
		}
	}
	switch {
	case p.Registry != "":
		return p.validateRegistry()
	case p.Schema != "":
		return p.Schema.validate("schema", "the text of an Avro schema")
	case p.Format == CSV:
		return p.validateCSV()
	case p.Format == Protobuf:
		return p.Proto.validate("proto", "the text of the .proto file that defines the message, unless registry is set")
	case p.Decoder != "":
		return p.Decoder.validate("decoder", "JavaScript code with a function decodeUplink")
	case p.Format == Influx && !slices.Contains([]string{"ns", "us", "ms", "s"}, p.Precision):
		return &Error{Key: "precision", Value: p.Precision, Allowed: "one of ns, us, ms, s"}
	}
	return nil
}

func (s Source) validate(key, content string) *Error {
	switch {
	case len(s) > MaxSourceBytes:
		return &Error{Key: key, Value: fmt.Sprintf("%d bytes", len(s)), Allowed: fmt.Sprintf("at most %d KiB", MaxSourceBytes>>10)}
	case !s.IsCode():
		return &Error{Key: key, Value: string(s), Allowed: content}
	}
	return nil
}

// IsCode tells the text of a file from the name of a file.
func (s Source) IsCode() bool {
	return strings.ContainsAny(string(s), "{\n") || strings.Contains(string(s), "=>")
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
