package cli

import (
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/gemello/gemello/internal/printable"
)

// Table aligns columns, which a tab ends, and shows all texts in them by visible.
type Table struct{ *tabwriter.Writer }

func NewTable(out io.Writer) Table { return Table{tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)} }

// Printf writes like fmt.Fprintf; Flush tells the error.
func (t Table) Printf(format string, args ...any) {
	fmt.Fprintf(t.Writer, format, VisibleArgs(args)...)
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
		fmt.Fprintf(w, "warning: node %q is not listed, because it did not respond or runs an earlier version\n", node)
	}
}
