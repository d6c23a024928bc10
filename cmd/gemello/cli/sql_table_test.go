package cli

import (
	"strings"
	"testing"
)

func TestAResultTableShowsEveryMemberSafely(t *testing.T) {
	show := func(lines string) string {
		var out strings.Builder
		table := &resultTable{out: &out}
		w := &lineSplitter{visit: table.add}
		for i := 0; i < len(lines); i += 7 {
			if _, err := w.Write([]byte(lines[i:min(i+7, len(lines))])); err != nil {
				t.Fatal(err)
			}
		}
		if err := table.finish([]byte(`{"columns":["id","n"]}`)); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	for lines, want := range map[string]string{
		"": "id  n\n",
		`{"id":"a\t\u001b","n":1.50}` + "\n" + `{"n":null,"gps":{"x":1}}` + "\n": "id       n     gps\n" + `a\t\x1b  1.50  ` + "\n" + `         null  {"x":1}` + "\n",
	} {
		if got := show(lines); got != want {
			t.Errorf("%q gives\n%s\nwant\n%s", lines, got, want)
		}
	}
	if got := show(strings.Repeat(`{"n":7}`+"\n", tableRows+1)); strings.Count(got, "7\n") != tableRows+1 || strings.Count(got, "n\n") != 2 {
		t.Errorf("a long table has %d rows and %d headers", strings.Count(got, "7\n"), strings.Count(got, "n\n"))
	}
}

func TestTextForATerminalIsPrintable(t *testing.T) {
	for _, c := range [][3]string{{"csv", "a,\x1b[2J\r\n", `a,\x1b[2J` + "\n"}, {"jsonl", "\"\u009b\"\n", `"\u009b"` + "\n"}} {
		var out strings.Builder
		if _, err := printableLines(&out, c[0]).Write([]byte(c[1])); err != nil || out.String() != c[2] {
			t.Errorf("%s: %q, %v", c[0], &out, err)
		}
	}
}
