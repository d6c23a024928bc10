package recordfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/csvrows"
)

// joined shows records with their lines, or the error.
func joined(all Records, err error) string {
	if err != nil {
		return err.Error()
	}
	var parts []string
	for i, text := range all.Texts {
		parts = append(parts, fmt.Sprintf("%d:%s", all.Lines[i], text))
	}
	return strings.Join(parts, " ")
}

func TestRecordsAreFoundInAllFormsOfJSON(t *testing.T) {
	for text, want := range map[string]string{
		"":                                 "",
		" \n\n":                            "",
		"[]":                               "",
		"{\"a\":1}\n\n{\"a\":2}":           `1:{"a":1} 3:{"a":2}`,
		`[{"a":1}, {"a":[2]}]`:             `1:{"a":1} 1:{"a":[2]}`,
		"{\n \"a\": 1\n}\n{\"a\":2}":       "1:{\n \"a\": 1\n} 4:{\"a\":2}",
		"[\n{\"a\":1},\n{\"a\":2},\n]":     `2:{"a":1} 3:{"a":2}`,
		"{\"a\":1},\n{\"a\":2},\n":         `1:{"a":1} 2:{"a":2}`,
		`{"a":"}"}{"a":2}`:                 `1:{"a":"}"} 1:{"a":2}`,
		"// x\n[/* y */{\"a\":1,} # z\n]":  `2:{"a":1 }`,
		"[{\"a\":1},{\"a\":2}]\n{\"a\":3}": `1:[{"a":1},{"a":2}] 2:{"a":3}`, // two events in the first record

		"[\n{\"a\":1},\n{\"a\":NaN}\n]":  "line 3: invalid JSON at column 6: NaN is not a JSON value; write null or a string",
		"[\n{\"a\":1},\n{\"a\":2}\n":     "line 3: invalid JSON at column 8: unexpected end of JSON: a bracket or quotation mark is not closed",
		"{\"a\":1} {'a':2}":              `line 1: invalid JSON at column 10: JSON names and strings must be in straight double quotation marks (")`,
		"{\"a\":1}\n{\"a\":2\n{\"a\":3}": "line 3: invalid JSON at column 1, in the record that starts in line 2: invalid character '{' after object key:value pair",
	} {
		if got := joined(splitJSON([]byte(text), Options{})); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
	if got := joined(splitJSON([]byte("{\"a\":1}\n{broken\n\n{\"a\":3}"), Options{KeepBroken: true})); got != `1:{"a":1} 2:{broken 4:{"a":3}` {
		t.Errorf("with broken lines: %s", got)
	}
}

func TestCSVIsReadAsPeopleSaveIt(t *testing.T) {
	for _, text := range []string{
		"id,room\n1,hall\n2,lab",
		"id;room\n1;hall\n2;lab\n",
		"id\troom\n1\thall\n2\tlab",
		"id|room\n1|hall\n2|lab",
		"sep=;\nid;room\n1;hall\n2;lab",
		"\"sep=~\"\nid~room\n1~hall\n2~lab",
		"id, room\n 1, hall \n2,\u00a0 \"lab\" ",
		"id,\troom\n1,\thall\n2,\tlab",
		"id,room,\n1,hall,\n2,lab,",
		"id,room\n1,hall,\n2,lab,,",
		",id,,room\n,1,,hall\n,2,,lab",
		"\n  \nid,room\n   \n1,hall\n,\n2,lab\n\n",
		"# saved today, by hand\n#\nid,room\n1,hall\n# the second floor\n2,lab",
		"id,room\n1,hall\nid,room\n2,lab",
	} {
		all, err := splitCSV([]byte(text), csvOptions{usual: ','})
		if got := string(bytes.Join(all.Texts, nil)); err != nil || got != `{"id":1,"room":"hall"}{"id":2,"room":"lab"}` {
			t.Errorf("%q: %s, %v", text, got, err)
		}
	}
}

func TestValuesOfCSVKeepWhatWasWritten(t *testing.T) {
	for values, want := range map[string]string{
		`1.50 -3 1e3 1.2E+4`:           `1.50 -3 1e3 1.2E+4`,
		`"1.10" "12E3" 7 ="007"`:       `"1.10" "12E3" 7 "007"`,
		`89014103211118510720 12`:      `"89014103211118510720" "12"`,
		`9223372036854775807`:          `9223372036854775807`,
		`01234 12345`:                  `"01234" "12345"`,
		`12E3`:                         `"12E3"`,
		`7F3A 1000`:                    `"7F3A" "1000"`,
		`1.10 1.10.2`:                  `"1.10" "1.10.2"`,
		`4  "" NULL`:                   `4 null "" null`,
		`NA DE`:                        `"NA" "DE"`,
		`4 oops`:                       `4 "oops"`,
		`20,5 1,234 3`:                 `20.5 1.234 3`,
		`"a;""x""" é 5" #1`:            `"a;\"x\"" "é" "5\"" "#1"`,
		"\"two\nlines\" hall,upstairs": `"two\nlines" "hall,upstairs"`,
	} {
		text := "k;v\nx;" + strings.ReplaceAll(values, " ", "\nx;")
		all, err := splitCSV([]byte(text), csvOptions{usual: ','})
		got := strings.NewReplacer(`{"k":"x","v":`, "", "}", "").Replace(string(bytes.Join(all.Texts, []byte(" "))))
		if err != nil || got != want {
			t.Errorf("%s: %s, %v; want %s", values, got, err, want)
		}
	}
	if got := joined(splitCSV([]byte("a;b;c\n1;1,234;"), csvOptions{usual: ',', allText: true})); got != `2:{"a":"1","b":"1,234","c":null}` {
		t.Errorf("all as text: %s", got)
	}
}

func TestCSVThatCannotBeReadIsRefusedWithItsLine(t *testing.T) {
	for text, want := range map[string]string{
		"a,a\n1,2":               `line 1: column 2 repeats the name "a"`,
		"a,,c\n1,2,3":            "line 1: column 2 has no name, but has a value in line 2",
		"a,b\n\"x\ny\",1\n1":     "line 4: the row has 1 value",
		"sep=;\na;b\n1;2;3":      "line 3: the row has 3 values with ';' between them",
		"a;b\n1;2\n3,4":          "line 3: the row has 1 value with ';' between them",
		"a\n\"x":                 "line 2: a quotation mark is not closed",
		"a,b\n\"x\"y,1":          "line 2: unexpected text after the closing quotation mark",
		"Report\na,b\n1,2":       "line 2: the row has 2 values with ',' between them, but the header in line 1 has 1 name; remove any title",
		"Report\na;b\n1;2":       "line 1: the header \"Report\" is one column",
		"id  room\n1   hall":     "line 1: the header \"id  room\" is one column",
		"1,hall\n2,lab":          "line 1: the first row looks like values",
		"a;b,c\n1;2,5":           "line 1: both ',' and ';' could be the delimiter",
		"a,b\n1,x\n#2,y":         "line 3: the row starts with #",
		"a;b\nx;1,234":           `line 2: "1,234" in column 2 may have a thousands separator`,
		"a;b\n0,5;7\n1,5;1.234":  `line 3: "1.234" in column 2 may have a thousands separator`,
		"a,b\nx,1\ny,(3.25)":     `line 3: "(3.25)" in column 2 is a formatted number`,
		"a,b\nx,−1\ny,2":         `line 2: "−1" in column 2 is a formatted number`,
		"a;b\nx;1 234,5\ny;2":    `line 2: "1 234,5" in column 2 is a formatted number`,
		"a,b,c\n,kg,°C\nx,1,2":   "line 2: the row looks like units",
		"a,b\nx,1\ny,2\nTotal,3": "line 4: the row looks like a total",
		"a;b\nx;1.234,5":         `line 2: "1.234,5" in column 2 may have a thousands separator`,
	} {
		if got := joined(splitCSV([]byte(text), csvOptions{usual: ','})); !strings.HasPrefix(got, want) {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func FuzzRecords(f *testing.F) {
	for _, text := range []string{"a,b\n1,x", "{\"a\":1}\n{", "[{},1]", "{\n}{}", "\"a\"\"\",b\r\n-0,1e5"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		strict, err := splitJSON(text, Options{})
		for _, r := range strict.Texts {
			if !json.Valid(r) {
				t.Errorf("%q gives %q, %v", text, r, err)
			}
		}
		all, err := splitJSON(text, Options{KeepBroken: true})
		if err != nil {
			t.Errorf("%q with broken lines: %v", text, err)
		}
		for _, r := range all.Texts {
			if len(r) == 0 {
				t.Errorf("%q has an empty record", text)
			}
		}
	})
}

func FuzzCSV(f *testing.F) {
	for _, text := range []string{"a,b\n1,x", "sep=;\n# c\na;b;\n1,5; \"x\"\"\" ;", "a\tb\n=\"1\"\t", "\"\"\n\"\"", "a|b\n007|NULL\n#x"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		all, err := splitCSV(text, csvOptions{usual: ','})
		if _, ok := errors.AsType[*csvrows.Error](err); err != nil && !ok {
			t.Errorf("%q: the error has no line: %v", text, err)
		}
		for i, r := range all.Texts {
			if !json.Valid(r) || r[0] != '{' || all.Lines[i] < 2 || all.Lines[i] > 1+bytes.Count(text, []byte("\n")) {
				t.Errorf("%q gives %q in line %d", text, r, all.Lines[i])
			}
		}
	})
}
