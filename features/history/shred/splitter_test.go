package shred

import (
	"math"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// FuzzSplitter checks that a row's columns have what a query parses, unless the marks say otherwise.
func FuzzSplitter(f *testing.F) {
	for _, body := range []string{
		`{"t":21,"n":3,"s":"a\u0000b","on":true,"o":{"k":-0.0,"x":1},"x":[1]}`, `{"T":21.0,"t":4}`, `{"t":"21","n":1.0,"s":5,"on":1}`, `{"t":9007199254740993}`,
		`{"o":{"\u212a":1e300}}`, `{"o":{"k":1},"O":2}`, `{"o":5,"o":{"k":1}}`, `{"t":{"x":1}}`, `{"t":null,"x":null,"X":1}`, `{"t":1e999}`, `{"\u017f":"long s"}`,
		`{"t":1} x`, `{"t":1,}`, `{"x":"` + "\xff" + `"}`, `[{"t":1}]`, "\xef\xbb\xbf{\"t\":-0}\x00", ``, `{"x":` + strings.Repeat("[", 64) + strings.Repeat("]", 64) + `}`,
	} {
		f.Add([]byte(body))
	}
	plans, err := sql.Compile("SELECT t AS a, T AS b, n, s, [on], o.k, t.x AS c, x, o.x AS d, x.y FROM readings", sql.Options{})
	if err != nil {
		f.Fatal(err)
	}
	plan := Plan{Columns: []history.Field{
		{Path: []string{"n"}, Type: history.Integer}, {Path: []string{"o", "k"}, Type: history.Number}, {Path: []string{"on"}, Type: history.Boolean},
		{Path: []string{"s"}, Type: history.Text}, {Path: []string{"t"}, Type: history.Number},
	}}
	f.Fuzz(func(t *testing.T, body []byte) {
		s, scanner := NewSplitter(plan), sql.NewScanner(plans...)
		s.Split(&history.Row{Body: []byte(`{"t":1,"n":2,"s":"3","on":true,"o":{"k":4}}`)})
		s.Split(&history.Row{Body: body})
		if s.Marks.Others&Unsplit != 0 {
			return
		}
		if err := scanner.Scan(device.JSONText(body), &sql.Envelope{}); err != nil {
			t.Fatalf("the row was split, although %v", err)
		}
		want := string(plans[0].AppendRow(nil, scanner.Env(0)))
		var members []windows.Value
		for _, path := range scanner.Paths() {
			source, v := s.layout.Find(path), windows.Value{}
			if source.Always || source.Omitted&s.Marks.Omitted != 0 || source.Others&s.Marks.Others != 0 {
				return
			}
			if source.Column >= 0 {
				v = s.Values[source.Column]
				if x := v.Float(); v.Kind() == windows.Float && x == math.Trunc(x) && s.Marks.Integers&source.Omitted != 0 {
					v = windows.BigintOf(int64(x))
				}
			}
			members = append(members, v)
		}
		if scanner.Show(members, &sql.Envelope{}); string(plans[0].AppendRow(nil, scanner.Env(0))) != want {
			t.Fatalf("the columns give %s, want %s", plans[0].AppendRow(nil, scanner.Env(0)), want)
		}
	})
}
