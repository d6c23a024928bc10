package encode

import (
	"bytes"
	"unicode/utf8"

	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/windows/sql"
)

// jsonLines writes each row as a JSON object on a line of its own.
type jsonLines struct{ text }

func (j *jsonLines) Write(row []rows.Member) error {
	j.out = append(j.out, '{')
	for i := range row {
		if i > 0 {
			j.out = append(j.out, ',')
		}
		j.out = append(sql.AppendString(j.out, row[i].Name), ':')
		j.out = appendJSON(j.out, &row[i].Value)
	}
	return j.endLine("}\n")
}

// appendJSON appends a value as JSON on one line. Bytes that are not UTF-8 are replaced, as they
// are in a text column, because readers reject a whole file for one such byte.
func appendJSON(out []byte, v *rows.Value) []byte {
	json := v.JSON
	if (v.Kind == rows.String || v.Kind == rows.Nested) && !utf8.Valid(json) {
		json = bytes.ToValidUTF8(json, []byte("\uFFFD"))
	}
	from := len(out)
	out = append(out, json...)
	if v.Kind == rows.Nested {
		for i, c := range json {
			if c == '\n' || c == '\r' { // JSON has these only as white space
				out[from+i] = ' '
			}
		}
	}
	return out
}
