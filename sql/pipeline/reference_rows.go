package pipeline

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/jsonscan"
)

// Limits of one version of reference data. Every node keeps the data in memory, where a value
// takes about 64 bytes beside its text.
const (
	MaxReferenceBytes  = 32 << 20  // of all rows as JSON
	MaxReferenceValues = 2_000_000 // cells of all rows, with the elements and members inside them
	MaxReferenceRow    = 512 << 10 // bytes of one row as JSON
	maxReferenceDepth  = 64        // as in a payload
)

// Rows are the rows of reference data: JSON objects without blanks, each followed by a line feed.
type Rows string

// Len returns the number of rows.
func (r Rows) Len() int { return strings.Count(string(r), "\n") }

// Array returns the rows as a JSON array.
func (r Rows) Array() []byte {
	return []byte("[" + strings.ReplaceAll(strings.TrimSuffix(string(r), "\n"), "\n", ",") + "]")
}

// RowsBuilder collects rows and enforces their limits. The zero value is ready to use.
type RowsBuilder struct {
	Types ColumnTypes // to which the values are converted

	seen   map[string]bool // the declared columns that a row had
	text   strings.Builder
	row    bytes.Buffer
	values int
}

// Add appends a row that is written as JSON. After an error, the rows so far are unchanged.
func (b *RowsBuilder) Add(row []byte) error {
	b.row.Reset()
	if err := json.Compact(&b.row, row); err != nil {
		return fmt.Errorf("the row is not valid JSON: %w", err)
	}
	row = b.row.Bytes()
	if len(b.Types) > 0 && row[0] == '{' {
		if b.seen == nil {
			b.seen = map[string]bool{}
		}
		var err error
		if row, err = b.Types.convert(row, b.seen); err != nil {
			return err
		}
	}
	values, depth := jsonscan.Measure(row)
	switch {
	case row[0] != '{':
		return fmt.Errorf("the row %.40s is not a JSON object", row)
	case len(row) > MaxReferenceRow:
		return fmt.Errorf("the row is larger than the limit of %d KiB", MaxReferenceRow>>10)
	case depth > maxReferenceDepth:
		return fmt.Errorf("the row is nested more than %d levels deep", maxReferenceDepth)
	case b.text.Len()+len(row) >= MaxReferenceBytes:
		return fmt.Errorf("%w of %d MiB as JSON; remove rows or columns", ErrReferenceSize, MaxReferenceBytes>>20)
	case b.values+values > MaxReferenceValues:
		return fmt.Errorf("%w of %d values; remove rows or columns", ErrReferenceSize, MaxReferenceValues)
	}
	b.values += values
	b.text.Write(row)
	b.text.WriteByte('\n')
	return nil
}

// ErrReferenceSize is wrapped by the error of a row for which there is no room left.
var ErrReferenceSize = errors.New("the reference data exceeds the limit")

// Rows returns the rows that were added.
func (b *RowsBuilder) Rows() Rows { return Rows(b.text.String()) }

// CheckColumns returns an error if there are rows, and none of them has one of the declared columns.
func (b *RowsBuilder) CheckColumns() error {
	for _, column := range slices.Sorted(maps.Keys(b.Types)) {
		if !b.seen[column] && b.text.Len() > 0 {
			return fmt.Errorf("a type is declared for the column %q, but the data has no such column; correct the name, or remove it from the declared column types", column)
		}
	}
	return nil
}
