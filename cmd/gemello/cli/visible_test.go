package cli

import (
	"bytes"
	"errors"
	"testing"
)

func TestNoTextMakesARowOfATable(t *testing.T) {
	var out bytes.Buffer
	w := NewTable(&out)
	w.Printf("%s\t%s\t%v\t%d\n", "reason", "ok\nstatus  enabled", errors.New("a\tb"), 1)
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	if want := "reason  ok\\nstatus  enabled  a\\tb  1\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
