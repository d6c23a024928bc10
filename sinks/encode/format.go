package encode

import (
	"fmt"
	"io"

	"github.com/gemello/gemello/sinks/rows"
)

// Format is a file format. Its value is also the extension of a file's name.
type Format string

// The formats.
const (
	Parquet Format = "parquet"
	CSV     Format = "csv"
	JSONL   Format = "jsonl"
)

// ParseFormat returns the format with a name.
func ParseFormat(name string) (Format, error) {
	switch f := Format(name); f {
	case Parquet, CSV, JSONL:
		return f, nil
	}
	return "", fmt.Errorf("unknown format %.20q; use csv, parquet or jsonl", name)
}

// ContentType returns the media type of a file.
func (f Format) ContentType() string {
	switch f {
	case Parquet:
		return "application/vnd.apache.parquet"
	case CSV:
		return "text/csv; charset=utf-8"
	default:
		return "application/x-ndjson"
	}
}

// HasColumns reports whether the format's encoder needs the result of a [Survey].
func (f Format) HasColumns() bool { return f != JSONL }

// An Encoder writes one file. It is used by one goroutine, and must not be used after an error.
type Encoder interface {
	// Write adds a row to the file. It does not keep the row. Write fails if the columns cannot
	// hold the row, which cannot happen with a row that the Survey of the columns has seen.
	Write(row []rows.Member) error
	// Close completes the file. It does not close the underlying writer.
	Close() error
}

// NewEncoder returns an encoder that writes a file with the columns of [Survey.Columns] to w.
func (f Format) NewEncoder(w io.Writer, columns []rows.Column) Encoder {
	switch f {
	case Parquet:
		return newParquet(w, columns)
	case CSV:
		return newCSV(w, columns)
	default:
		return &jsonLines{text: text{w: w}}
	}
}

// textChunk is how much output the text formats collect before they write it.
const textChunk = 64 << 10

// text is the output buffer of the formats that have one line for each row.
type text struct {
	w   io.Writer
	out []byte
}

func (t *text) endLine(end string) error {
	if t.out = append(t.out, end...); len(t.out) < textChunk {
		return nil
	}
	return t.flush()
}

func (t *text) flush() error {
	_, err := t.w.Write(t.out)
	t.out = t.out[:0]
	return err
}

// Close implements Encoder.
func (t *text) Close() error { return t.flush() }
