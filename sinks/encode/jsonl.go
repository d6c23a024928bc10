package encode

import (
	"bytes"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql/jsontext"
)

// jsonLines writes each row as a JSON object on a line of its own.
type jsonLines struct{ text }

func (j *jsonLines) Write(row []rows.Member) error {
	j.out = append(j.out, '{')
	for i := range row {
		if i > 0 {
			j.out = append(j.out, ',')
		}
		j.out = append(jsontext.AppendString(j.out, row[i].Name), ':')
		j.out = appendJSON(j.out, &row[i].Value)
	}
	return j.endLine("}\n")
}

// appendJSON appends a value as JSON on one line. What is not Unicode is replaced, as it is in a
// text column, because readers reject a whole file for one such character.
func appendJSON(out []byte, v *rows.Value) []byte {
	if v.Kind != rows.String && v.Kind != rows.Nested {
		return append(out, v.JSON...)
	}
	from := len(out)
	if utf8.Valid(v.JSON) {
		out = append(out, v.JSON...)
	} else {
		out = append(out, bytes.ToValidUTF8(v.JSON, []byte("\uFFFD"))...)
	}
	replaceLoneSurrogates(out[from:])
	if v.Kind == rows.Nested {
		for i := from; i < len(out); i++ {
			if out[i] == '\n' || out[i] == '\r' { // JSON has these only as white space
				out[i] = ' '
			}
		}
	}
	return out
}

// replaceLoneSurrogates overwrites each escape such as \ud800 that is not half of a pair.
func replaceLoneSurrogates(json []byte) {
	for at := bytes.IndexByte(json, '\\'); at >= 0; at = bytes.IndexByte(json, '\\') {
		json = json[at:]
		length := 2
		if first := escapedRune(json); utf16.IsSurrogate(first) {
			if utf16.DecodeRune(first, escapedRune(json[escapeLength:])) != utf8.RuneError {
				length = 2 * escapeLength
			} else {
				length = copy(json, `\ufffd`)
			}
		}
		json = json[min(length, len(json)):]
	}
}

const escapeLength = len(`\u0000`)

// escapedRune returns the value of the \u escape at the start of json, or 0 if there is none.
func escapedRune(json []byte) rune {
	if len(json) < escapeLength || json[0] != '\\' || json[1] != 'u' {
		return 0
	}
	r, _ := strconv.ParseUint(string(json[2:escapeLength]), 16, 16)
	return rune(r)
}
