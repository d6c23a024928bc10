package textfile

import (
	"strings"
	"testing"
)

func TestMistakesInJSONHaveLineAndColumn(t *testing.T) {
	for text, want := range map[string]string{
		`{"a":[1,2]}`:             "",
		" null\n":                 "",
		"{\n  \"ü\": 1,\n}":       "line 2, column 9: JSON does not allow a trailing comma",
		"[1,2,]":                  "line 1, column 5: JSON does not allow a trailing comma",
		"{\n \"ü\": ü\n}":         "line 2, column 7: invalid character",
		"{'a':1}":                 "line 1, column 2: JSON names and strings must be in straight",
		"{“a”:1}":                 "line 1, column 2: JSON names and strings must be in straight",
		"```json\n{}\n```":        "line 1, column 1: this is a Markdown code fence",
		"{} // made by hand":      "line 1, column 4: JSON does not allow comments",
		"{\"a\": NaN}":            "line 1, column 7: NaN is not a JSON value",
		"{\"a\": None, \"b\": 1}": "line 1, column 7: None is not a JSON value",
		"[True]":                  "line 1, column 2: True is not a JSON value; write true",
		"{\"a\":1}\n{\"b\":2}":    "line 2, column 1: invalid character",
		"{\"a\":\n":               "line 2, column 1: unexpected end of JSON",
		"{\"a\":\"b}":             "line 1, column 9: unexpected end of JSON",
		"":                        "line 1, column 1: the JSON text is empty",
		" \n":                     "line 1, column 1: the JSON text is empty",
		"{\"a\":\"line\nbreak\"}": "line 1, column 11: invalid character",
	} {
		err := CheckJSON([]byte(text))
		if want == "" && err != nil || want != "" && (err == nil || !strings.HasPrefix(err.Error(), want)) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
