package process

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/agent/driver"
)

func TestCheck(t *testing.T) {
	const good = `{"program":"read-meter.sh","args":["-v"]}`
	for _, c := range []struct{ settings, variable, want string }{
		{good, "LIMIT", ""},
		{good, "PYTHONUNBUFFERED", ""},
		{good, "LD_PRELOAD", "LD_PRELOAD"},
		{good, "BASH_FUNC_ls%%", "BASH_FUNC"},
		{good, "NODE_OPTIONS", "NODE_OPTIONS"},
		{good, "PATH", "PATH"},
		{`{}`, "A", "missing"},
		{`{"program":"/bin/sh"}`, "A", "plain name"},
		{`{"program":"../sh"}`, "A", "plain name"},
		{`{"program":".."}`, "A", "plain name"},
		{`{"program":"sh -c id"}`, "A", "plain name"},
		{`{"program":"a","args":"b"}`, "A", "list of strings"},
		{`{"program":"a","args":["\u0000"]}`, "A", "NUL"},
	} {
		err := New(Options{Programs: "programs"}).Check(manifest.Module{Settings: []byte(c.settings), Env: []manifest.Variable{{Name: c.variable}}})
		if (err == nil) != (c.want == "") || err != nil && (!strings.Contains(err.Error(), c.want) || manifest.Code(err) != manifest.CodeUnreadable) {
			t.Errorf("%s with %s: got %v, want %q", c.settings, c.variable, err, c.want)
		}
	}
	if err := New(Options{}).Check(manifest.Module{Settings: []byte(good)}); err == nil || !strings.Contains(err.Error(), "edge.programs") {
		t.Errorf("without edge.programs: %v", err)
	}
}

func TestOutputKeepsTheLatestLines(t *testing.T) {
	var text strings.Builder
	for i := range 30000 {
		fmt.Fprintln(&text, i)
	}
	text.WriteString(strings.Repeat("x", 1<<20) + "\nlast")
	o := output{now: func() time.Time { return time.Unix(5, 0) }}
	o.collect(strings.NewReader(text.String()))
	var lines []string
	o.each(func(l driver.Line) bool {
		lines = append(lines, l.Text)
		return l.Time.Unix() == 5
	})
	n := len(lines) - 2
	if size := len(o.older) + len(o.newer); size < halfBytes-maxLineBytes || size > 2*halfBytes || len(lines[n]) != maxLineBytes || lines[n+1] != "last" {
		t.Fatalf("%d bytes, ending in %.20q", size, lines[n:])
	}
	for i, line := range lines[:n] {
		if want := fmt.Sprint(30000 - n + i); line != want {
			t.Fatalf("line %d is %q, want %q", i, line, want)
		}
	}
}
