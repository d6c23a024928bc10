package cases

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/recordfile"
)

// maxFile bounds a file of records or rows.
const maxFile = 64 << 20

// Format is how records are written.
type Format string

// The formats. Without one, a file's name and its first characters decide.
const (
	JSON Format = "json" // an object a line, one after the other, or an array of them
	CSV  Format = "csv"  // with a header
	CBOR Format = "cbor" // maps, one after the other or in an array; for inputs only
	Avro Format = "avro" // a container file; for inputs only
)

// records are the records of a text, each as JSON, with the lines on which they begin.
type records struct {
	texts [][]byte
	lines []int // from 1
}

func (r *records) add(text []byte, line int) {
	r.texts, r.lines = append(r.texts, text[:len(text):len(text)]), append(r.lines, line)
}

// read returns the records. With keepBroken, a line that is not JSON is a record for the query to
// refuse; otherwise it is an error, which names the file and the line.
func (c *Content) read(keepBroken bool) (records, error) {
	text := c.Text
	if c.File != "" {
		var err error
		if text, err = readFile(c.File); err != nil {
			return records{}, err
		}
	}
	return c.parse(text, keepBroken)
}

// parse is read for a text in UTF-8.
func (c *Content) parse(text []byte, keepBroken bool) (records, error) {
	all, err := recordfile.Split(text, recordfile.Options{
		Name: c.File, Format: string(c.Format), Delimiter: c.Delimiter, AllText: c.AllText, KeepBroken: keepBroken,
	})
	if at, ok := errors.AsType[*csvrows.Error](err); ok {
		return records{}, fmt.Errorf("%s: %s", c.place(at.Line), at.Cause)
	}
	return records{all.Texts, all.Lines}, err
}

// format is the format that the content is said to have, by the case or by the name of its file.
func (c *Content) format() Format {
	o := recordfile.Options{Name: c.File, Format: string(c.Format), Delimiter: c.Delimiter}
	return Format(o.StatedFormat())
}

// place names the file and line that a line of the content is in.
func (c *Content) place(line int) string {
	if c.numbered {
		return fmt.Sprintf("%s: item %d", c.File, line)
	}
	if c.File != "" {
		return fmt.Sprintf("%s: line %d", c.File, line)
	}
	if len(c.textLines) > 0 {
		line = c.textLines[min(line, len(c.textLines))-1]
	}
	return fmt.Sprintf("%s: line %d", c.caseFile, line)
}

// readFile reads a whole file as UTF-8. The error names it.
func readFile(name string) ([]byte, error) {
	b, err := readBytes(name)
	if err != nil {
		return nil, err
	}
	return decodeText(name, b)
}

func readBytes(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var b bytes.Buffer
	if info, err := f.Stat(); err == nil {
		b.Grow(int(min(info.Size(), maxFile)) + bytes.MinRead)
	}
	if _, err := b.ReadFrom(io.LimitReader(f, maxFile+1)); err != nil {
		return nil, err
	}
	if b.Len() > maxFile {
		return nil, fmt.Errorf("the file %s is larger than the limit of %d MiB; use fewer test records", name, maxFile>>20)
	}
	return b.Bytes(), nil
}

func decodeText(name string, b []byte) ([]byte, error) {
	text, err := textfile.Decode(b, nil)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}
