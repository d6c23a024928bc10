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
	"github.com/gemello/gemello/windows/pipeline"
)

// MaxReferenceFile bounds a file of reference data. It is above the limit of the rows, because a
// file may be indented or in UTF-16.
const MaxReferenceFile = 2 * pipeline.MaxReferenceBytes

// ReadReference returns the rows of a file of reference data. An error names the file, and the
// line if there is one to blame.
func ReadReference(file string, o Options) (pipeline.Rows, error) {
	f, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer f.Close()
	o.Name = file
	rows, err := Reference(f, o)
	if _, named := errors.AsType[*os.PathError](err); err != nil && !named {
		err = fmt.Errorf("%s: %w", file, err)
	}
	return rows, err
}

// Reference returns the rows of reference data in CSV or JSON, which may be compressed with gzip.
func Reference(r io.Reader, o Options) (pipeline.Rows, error) {
	data, err := readBounded(r)
	if err == nil && bytes.HasPrefix(data, []byte("\x1f\x8b")) {
		if r, err = gzip.NewReader(bytes.NewReader(data)); err == nil {
			data, err = readBounded(r)
		}
	}
	if err != nil {
		return "", err
	}
	if bytes.HasPrefix(data, []byte("PK\x03\x04")) || bytes.HasPrefix(data, []byte("\xd0\xcf\x11\xe0")) {
		return "", errors.New("the file is a workbook or an archive; save the table as CSV")
	}
	text, err := textfile.Decode(data, nil)
	if err != nil {
		return "", err
	}
	// A failed export leaves an empty file, which must not replace the data in force.
	if len(bytes.TrimSpace(text)) == 0 {
		return "", errors.New("the file is empty; for reference data without rows, write a CSV header or []")
	}
	var b pipeline.RowsBuilder
	o.KeepBroken, o.reference = false, true
	all, err := Split(text, o)
	if err != nil {
		return "", err
	}
	for i, row := range all.Texts {
		if err := b.Add(row); err != nil {
			return "", &csvrows.Error{Line: all.Lines[i], Cause: err.Error()}
		}
	}
	return b.Rows(), nil
}

func readBounded(r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, MaxReferenceFile+1))
	if err == nil && len(data) > MaxReferenceFile {
		return nil, errorInLine(1+bytes.Count(data, []byte("\n")), "the file exceeds the limit of %d MiB for reference data; remove rows or columns", MaxReferenceFile>>20)
	}
	return data, err
}
