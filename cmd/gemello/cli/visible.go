package cli

import (
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/gemello/gemello/internal/printable"
)

// Table aligns columns, which a tab ends, and shows all texts in them by visible.
// On a terminal, no line is wider than the window.
type Table struct{ aligner }

type aligner interface {
	io.Writer
	Flush() error
}

func NewTable(out io.Writer) Table { return newTable(out, false) }

// newTable returns a table. If headed is set, its first row names the columns, even in small letters.
func newTable(out io.Writer, headed bool) Table {
	if columns := TerminalWidth(out); columns > 0 {
		return Table{&fittedTable{out: out, columns: columns, headed: headed}}
	}
	return Table{tabwriter.NewWriter(out, 0, 4, columnGap, ' ', 0)}
}

// Printf writes like fmt.Fprintf; Flush tells the error.
func (t Table) Printf(format string, args ...any) {
	fmt.Fprintf(t, format, VisibleArgs(args)...)
}

func VisibleArgs(args []any) []any {
	shown := make([]any, len(args))
	for i, a := range args {
		switch a := a.(type) {
		case string:
			shown[i] = printable.Text(a)
		case []byte:
			shown[i] = printable.Text(string(a))
		case error:
			shown[i] = printable.Text(a.Error())
		default:
			shown[i] = a
		}
	}
	return shown
}

// UnlessEmpty formats a value, or returns "" if the value is empty.
func UnlessEmpty(format, value string) string {
	if value == "" {
		return ""
	}
	return fmt.Sprintf(format, value)
}

// WarnOfUnlistedNodes names the nodes that are missing from a list that all nodes contribute to.
func WarnOfUnlistedNodes(w io.Writer, nodes []string) {
	for _, node := range nodes {
		PrintWrapped(w, "warning: node %q is not listed, because it did not respond\n", node)
	}
}
