package folder

import (
	"testing"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

func FuzzAValueKeepsStructureAndLines(f *testing.F) {
	for _, value := range []string{"a\nb: c", `"}`, "007", "8", "null", "#x", "é\u2028", "*x"} {
		f.Add(value)
	}
	const text = "list: [é, '${A}', \"${A}\"] # ${A}\nplain: ${A}\nquery: ${A}\nescaped: $${A}\n"
	kind := Kind{Code: []string{"query"}}
	f.Fuzz(func(t *testing.T, value string) {
		if value == "" || !utf8.ValidString(value) {
			return
		}
		var root yaml.Node
		if err := yaml.Unmarshal([]byte(text), &root); err != nil {
			t.Fatal(err)
		}
		var got struct {
			List         [3]string
			Plain, Query string
			Escaped      yaml.Node
		}
		err := yaml.Unmarshal([]byte(kind.substitute(text, kind.variables(&root), map[string]string{"A": value})), &got)
		if err != nil || got.List != [3]string{"é", value, value} || got.Plain != value || got.Query != "${A}" || got.Escaped.Value != "${A}" || got.Escaped.Line != 4 {
			t.Errorf("%q gives %+v, %v", value, got, err)
		}
	})
}

func TestHide(t *testing.T) {
	f := Folder{values: map[string]string{"N": "8", "DB": "postgres://u:hunter22@db.example:5432/bills"}}
	for message, want := range map[string]string{
		"list topic/8 under":                     "list topic/${N} under",
		"t8.yaml:8: it has 8 partitions":         "t8.yaml:8: it has ${N} partitions",
		`invalid "postgres://u:hunter22@d"`:      `invalid "${DB}"`,
		"lookup db.example: no host; hunter22":   "lookup ${DB}: no host; ${DB}",
		"to postgres://u@db.example:5432/bills.": "to postgres://u@${DB}.",
	} {
		if got := f.Hide(message); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
