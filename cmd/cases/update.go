package cases

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"slices"

	"github.com/gemello/gemello/internal/wholefile"
)

// update replaces the file of expected rows. Rows whose order does not count are sorted, so
// that what changes in the file has changed in the rows.
func (e *Expectation) update(rows [][]byte) error {
	if e.File == "" {
		return errInline
	}
	if e.format() == CSV {
		return errors.New("cannot update a CSV file of expected rows; use a JSON Lines file, such as out.jsonl")
	}
	array, mode := false, fs.FileMode(0o644)
	if before, err := os.ReadFile(e.File); err == nil {
		array = bytes.HasPrefix(bytes.TrimSpace(bytes.TrimPrefix(before, []byte("\ufeff"))), []byte("["))
		if info, err := os.Stat(e.File); err == nil {
			mode = info.Mode().Perm()
		}
	}
	if rows = slices.Clone(rows); !e.Ordered {
		slices.SortFunc(rows, bytes.Compare)
	}
	var b bytes.Buffer
	if array {
		b.WriteString("[\n")
	}
	for i, row := range rows {
		b.Write(row)
		if array && i < len(rows)-1 {
			b.WriteByte(',')
		}
		b.WriteByte('\n')
	}
	if array {
		b.WriteString("]\n")
	}
	return wholefile.Write(e.File, b.Bytes(), mode)
}
