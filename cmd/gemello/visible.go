package main

import (
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/gemello/gemello/internal/printable"
)

// table aligns columns, which a tab ends, and shows all texts in them by visible.
type table struct{ *tabwriter.Writer }

func newTable(out io.Writer) table { return table{tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)} }

// printf writes like fmt.Fprintf; Flush tells the error.
func (t table) printf(format string, args ...any) {
	fmt.Fprintf(t.Writer, format, visibleArgs(args)...)
}

func visibleArgs(args []any) []any {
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

// plural returns a number with a noun whose plural ends in s: "1 device", "2 devices".
func plural[N int | int64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
