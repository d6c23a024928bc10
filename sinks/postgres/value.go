package postgres

import (
	"bytes"
	"encoding/json"
	"strconv"
	"time"

	"github.com/gemello/gemello/sinks/rows"
)

// class groups the column types whose values are written in the same way.
type class uint8

// The classes that a created table uses equal the types of package rows.
const (
	classOther        = class(rows.Unknown)
	classInteger      = class(rows.Bigint)
	classDouble       = class(rows.Double)
	classBoolean      = class(rows.Boolean)
	classText         = class(rows.Text)
	classTimestamp    = class(rows.Timestamp)
	classJSON         = class(rows.JSON)
	classDateOrDay    = classJSON + 1 // a date or a time of day
	classArray        = classJSON + 2
	classJSONArray    = classJSON + 3
	classIntegerArray = classJSON + 4
	classBytes        = classJSON + 5
)

// rowsType returns the type of package rows that corresponds to the class, or Unknown.
func (c class) rowsType() rows.Type {
	if c > classJSON {
		return rows.Unknown
	}
	return rows.Type(c)
}

// classify returns the class of a type, and whether the type rounds numbers or times.
func classify(oid, modifier int, category string) (c class, rounds bool) {
	switch oid { // fixed in all versions of PostgreSQL
	case 20, 21, 23: // bigint, smallint, integer
		return classInteger, false
	case 701: // double precision
		return classDouble, false
	case 700, 790: // real, money
		return classOther, true
	case 1700: // numeric
		return classOther, modifier >= 0
	case 16:
		return classBoolean, false
	case 25:
		return classText, false
	case 1114, 1184: // timestamp, timestamptz
		return classTimestamp, 0 <= modifier && modifier < 6
	case 1082: // date
		return classDateOrDay, true
	case 1083, 1266: // time, timetz
		return classDateOrDay, 0 <= modifier && modifier < 6
	case 114, 3802: // json, jsonb
		return classJSON, false
	case 17: // bytea
		return classBytes, false
	case 1005, 1007, 1016: // smallint[], integer[], bigint[]
		return classIntegerArray, false
	case 199, 3807: // json[], jsonb[]
		return classJSONArray, false
	}
	if category == "A" {
		return classArray, false
	}
	return classOther, false
}

// appendValue appends a value that is not null in the text format of COPY. It reports false if the
// database might accept the text but store something else, such as today's date for "today".
//
// With strict, which applies to tables that a sink created, a value must also have the JSON type
// of its column, so that 20 does not become "20". In a user's table the column's type is a choice
// that the user made for this data, and the database parses what it can.
func appendValue(b []byte, v *rows.Value, c class, strict bool) (_ []byte, faithful bool) {
	faithful = true
	switch c {
	case classJSON:
		return appendEscaped(b, v.JSON), true
	case classInteger:
		if v.Kind == rows.Number && bytes.ContainsAny(v.Text, ".eE") {
			if n, ok := v.Int64(); ok { // PostgreSQL does not parse 20.0 as an integer
				return strconv.AppendInt(b, n, 10), true
			}
		}
		faithful = !strict || v.Kind == rows.Number
	case classDouble:
		if v.Kind == rows.Number {
			const exactDigits = 15
			return append(b, v.Text...), len(v.Text) <= exactDigits || v.Fits(rows.Double)
		}
		faithful = !strict
	case classBoolean:
		faithful = !strict || v.Kind == rows.Bool
	case classText:
		faithful = !strict || v.Kind == rows.String
	case classTimestamp:
		if v.Kind == rows.String && len(v.Text) >= len("2006-01-02T15:04:05Z") && v.Text[10] == 'T' && v.Text[len(v.Text)-1] == 'Z' {
			break // the usual form needs no parsing
		}
		// A timestamp column without a time zone would drop the offset.
		if t, ok := v.Time(); ok {
			return t.UTC().AppendFormat(b, time.RFC3339Nano), true
		}
		faithful = !strict && spellsOutTime(v)
	case classDateOrDay:
		faithful = spellsOutTime(v)
	case classArray, classJSONArray, classIntegerArray:
		if v.JSON[0] == '[' {
			return appendEscaped(b, appendArray(nil, v.JSON, c, 1)), true
		}
	}
	return appendEscaped(b, v.Text), faithful
}

// spellsOutTime is false for the number 20240131 and for words such as "now", all of which
// PostgreSQL would read as a time.
func spellsOutTime(v *rows.Value) bool {
	return v.Kind == rows.String && (bytes.ContainsAny(v.Text, "0123456789") || bytes.HasSuffix(v.Text, []byte("infinity")))
}

// appendArray appends a JSON array in the syntax of a PostgreSQL array.
func appendArray(b, array []byte, of class, dimension int) []byte {
	const maxDimensions = 6
	var elements []json.RawMessage
	if dimension > maxDimensions || json.Unmarshal(array, &elements) != nil {
		return append(b, array...) // the database rejects this with its own message
	}
	b = append(b, '{')
	for i, element := range elements {
		if i > 0 {
			b = append(b, ',')
		}
		text := string(element)
		switch {
		case text == "null":
			b = append(b, "NULL"...)
			continue
		case of == classJSONArray:
		case element[0] == '[':
			b = appendArray(b, element, of, dimension+1)
			continue
		case element[0] == '"':
			_ = json.Unmarshal(element, &text) // the whole array was valid
		case of == classIntegerArray:
			if n, ok := (&rows.Value{Kind: rows.Number, JSON: element, Text: element}).Int64(); ok {
				text = strconv.FormatInt(n, 10)
			}
		}
		b = append(b, '"')
		for _, c := range []byte(text) {
			if c == '"' || c == '\\' {
				b = append(b, '\\')
			}
			b = append(b, c)
		}
		b = append(b, '"')
	}
	return append(b, '}')
}

// appendEscaped appends text with the escapes of COPY.
func appendEscaped(b, text []byte) []byte {
	from := 0
	for i, c := range text {
		if c < ' ' || c == '\\' {
			b = append(append(b, text[from:i]...), '\\', '0'+c>>6, '0'+c>>3&7, '0'+c&7)
			from = i + 1
		}
	}
	return append(b, text[from:]...)
}
