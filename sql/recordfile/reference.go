package recordfile

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
)

// MaxReferenceFile bounds a file of reference data. It is above the limit of the rows, because a
// file may be indented or in UTF-16.
const MaxReferenceFile = 2 * pipeline.MaxReferenceBytes

// ReadReference is [Reference] for a file. Errors and warnings name the file, and the
// line if there is one to blame.
func ReadReference(file string, o Options) (pipeline.Reference, error) {
	f, err := os.Open(file)
	if err != nil {
		return pipeline.Reference{}, err
	}
	defer f.Close()
	return NamedReference(file, f, o)
}

// NamedReference is [ReadReference] for a file that is already open.
func NamedReference(file string, content io.Reader, o Options) (pipeline.Reference, error) {
	o.Name = file
	data, err := Reference(content, o)
	for i, w := range data.Warnings {
		data.Warnings[i] = file + ": " + w
	}
	if _, named := errors.AsType[*os.PathError](err); err != nil && !named {
		err = fmt.Errorf("%s: %w", file, err)
	}
	return data, err
}

// Reference reads reference data in CSV or JSON, which may be compressed with gzip. The result lacks
// only the name of the reference.
func Reference(r io.Reader, o Options) (pipeline.Reference, error) {
	data, err := readBounded(r)
	if err == nil && bytes.HasPrefix(data, []byte("\x1f\x8b")) {
		if r, err = gzip.NewReader(bytes.NewReader(data)); err == nil {
			data, err = readBounded(r)
		}
	}
	if err != nil {
		return pipeline.Reference{}, err
	}
	if bytes.HasPrefix(data, []byte("PK\x03\x04")) || bytes.HasPrefix(data, []byte("\xd0\xcf\x11\xe0")) {
		return pipeline.Reference{}, errors.New("the file is a workbook or an archive; save the table as CSV")
	}
	text, err := textfile.Decode(data, nil)
	if err != nil {
		return pipeline.Reference{}, err
	}
	// A failed export leaves an empty file, which must not replace the data in force.
	if len(bytes.TrimSpace(text)) == 0 {
		return pipeline.Reference{}, errors.New("the file is empty; for reference data without rows, write a CSV header or []")
	}
	o.KeepBroken, o.reference = false, true
	rows, all, err := referenceRows(text, o)
	if err != nil {
		return pipeline.Reference{}, err
	}
	out := pipeline.Reference{File: o.Name, Types: o.Types, Loaded: true, Rows: rows}
	for i := range all.warnings {
		out.Warnings = append(out.Warnings, all.warnings[i].Error()+"; write plain numbers such as 1234.5, or declare the column's type under types")
	}
	return out, nil
}

// SplitTable reads a CSV text with one type for each column, by the rules of reference data. It returns the
// records, and a warning for each column whose type is doubtful.
func SplitTable(text []byte, delimiter rune, types pipeline.ColumnTypes) (Records, []csvrows.Error, error) {
	o := Options{Format: "csv", Delimiter: delimiter, Types: types, reference: true}
	all, err := Split(text, o)
	if err == nil && o.enough(&all) {
		err = errorInLine(all.Lines[len(all.Lines)-1], "the table is too large; split the file before this line")
	}
	return all, all.warnings, err
}

// referenceRows returns the rows of a text, and the records that they were made of.
func referenceRows(text []byte, o Options) (pipeline.Rows, Records, error) {
	all, err := Split(text, o)
	if err != nil {
		return "", all, err
	}
	b := pipeline.RowsBuilder{Types: o.Types}
	for i, row := range all.Texts {
		if err := b.Add(row); err != nil {
			return "", all, &csvrows.Error{Line: all.Lines[i], Cause: err.Error()}
		}
	}
	return b.Rows(), all, b.CheckColumns()
}

func readBounded(r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, MaxReferenceFile+1))
	if err == nil && len(data) > MaxReferenceFile {
		return nil, errorInLine(1+bytes.Count(data, []byte("\n")), "the file exceeds the limit of %d MiB for reference data; remove rows or columns", MaxReferenceFile>>20)
	}
	return data, err
}
