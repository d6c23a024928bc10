package cli

import (
	"strings"
	"testing"
)

// window is a terminal of a given width.
type window struct {
	strings.Builder
	columns int
}

func (w *window) Columns() int { return w.columns }

func printedIn(t *testing.T, columns int, table string) string {
	t.Helper()
	screen := &window{columns: columns}
	buffer := NewBuffer(screen)
	w := NewTable(buffer)
	for _, cell := range strings.SplitAfter(table, "\t") {
		if _, err := w.Write([]byte(cell)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	if err := buffer.Flush(); err != nil {
		t.Fatal(err)
	}
	return screen.String()
}

const sinkList = "SINK\tSTATE\tLAG\tCAUSE\n" +
	"archive\trunning\t0\t-\n" +
	"倉庫\tretrying\t12\tthe server refused the connection; check its address\n"

func TestATableFitsTheWindow(t *testing.T) {
	for _, tc := range []struct {
		name    string
		columns int
		want    string
	}{
		{name: "the last column wraps", columns: 60, want: `
SINK     STATE     LAG  CAUSE
archive  running   0    -
倉庫     retrying  12   the server refused the connection;
                        check its address
`},
		{name: "the widest column moves below its row", columns: 40, want: `
SINK     STATE     LAG
archive  running   0
倉庫     retrying  12
  cause: the server refused the
    connection; check its address
`},
	} {
		if got := "\n" + printedIn(t, tc.columns, sinkList); got != tc.want {
			t.Errorf("%s: got%swant%s", tc.name, got, tc.want)
		}
	}
}

func TestNoWindowLosesTextOrOverflows(t *testing.T) {
	id := strings.Repeat("x", 128)
	table := sinkList + id + "\tpaused\t7\t\n\nA note below the list, which is longer than a narrow window.\nname\tvalue of a pair\n"

	for columns := 10; columns <= 220; columns++ {
		got := printedIn(t, columns, table)
		for line := range strings.SplitSeq(got, "\n") {
			if displayWidth(line) > columns {
				t.Fatalf("in %d columns, this line is too wide: %q", columns, line)
			}
		}

		joined := strings.Join(strings.Fields(got), "")
		for _, want := range []string{id, "retrying", "refusedtheconnection;checkitsaddress", "narrowwindow.", "valueofapair"} {
			if !strings.Contains(joined, want) {
				t.Fatalf("in %d columns, %q is missing from\n%s", columns, want, got)
			}
		}
	}
}

func TestPipedOutputIsNotWrapped(t *testing.T) {
	if got := printedIn(t, 0, sinkList); strings.Count(got, "\n") != 3 {
		t.Errorf("got\n%s", got)
	}
	if text := strings.Repeat("word ", 100); Wrap(text, 0, "  ") != text {
		t.Error("Wrap changed a text for a pipe")
	}
}
