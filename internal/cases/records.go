package cases

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/internal/textfile"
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
)

// records are the records of a text, each as JSON, with the lines on which they begin.
type records struct {
	texts [][]byte
	lines []int // from 1
}

func (r *records) add(text []byte, line int) {
	r.texts, r.lines = append(r.texts, text[:len(text):len(text)]), append(r.lines, line)
}

// lineError says why a line of a text can't be read.
type lineError struct {
	line  int
	cause string
}

func (e *lineError) Error() string { return fmt.Sprintf("line %d: %s", e.line, e.cause) }

func errorInLine(line int, format string, args ...any) error {
	return &lineError{line, fmt.Sprintf(format, args...)}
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
	all, err := c.split(text, keepBroken)
	if at, ok := errors.AsType[*lineError](err); ok {
		return records{}, fmt.Errorf("%s: %s", c.place(at.line), at.cause)
	}
	if at, ok := errors.AsType[*csvrows.Error](err); ok {
		return records{}, fmt.Errorf("%s: %s", c.place(at.Line), at.Cause)
	}
	return all, err
}

func (c *Content) split(text []byte, keepBroken bool) (records, error) {
	options := csvOptions{delimiter: c.Delimiter, usual: ',', allText: c.AllText}
	if c.extension() == ".tsv" {
		options.usual = '\t'
	}
	start := bytes.TrimSpace(text)
	likeJSON := bytes.HasPrefix(start, []byte("{")) || bytes.HasPrefix(start, []byte("[")) && bytes.HasPrefix(bytes.TrimSpace(start[1:]), []byte("{"))
	if c.format() == CSV && (c.Format == CSV || !likeJSON) {
		return splitCSV(text, options)
	}
	all, err := splitJSON(text, false)
	if err == nil {
		return all, nil
	}
	// CSV is often saved under another name. A table needs two columns and a row to be taken for one.
	if c.Format == "" && !beginsAsJSON(text) {
		options.leastColumns = 2
		table, csvErr := splitCSV(text, options)
		if csvErr == nil && len(table.texts) > 0 {
			return table, nil
		}
		if csvErr != nil && !keepBroken && !errors.Is(csvErr, errNoTable) {
			return records{}, csvErr
		}
	}
	if keepBroken {
		return splitJSON(text, true)
	}
	return records{}, err
}

// format is the format that the content is said to have, by the case or by the name of its file.
func (c *Content) format() Format {
	switch ext := c.extension(); {
	case c.Format != "":
		return c.Format
	case ext == ".cbor":
		return CBOR
	case ext == ".csv", ext == ".tsv", c.Delimiter != 0 && ext != ".json" && ext != ".jsonl":
		return CSV
	}
	return JSON
}

// extension returns the extension of the file's name in lower case, without that of a compression.
func (c *Content) extension() string {
	name := strings.ToLower(c.File)
	switch ext := filepath.Ext(name); ext {
	case ".gz", ".gzip", ".zz", ".zlib", ".deflate":
		name = strings.TrimSuffix(name, ext)
	}
	return filepath.Ext(name)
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
		return nil, fmt.Errorf("the file %s is larger than the limit of %d MiB", name, maxFile>>20)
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

// isNumber reports whether a text is a number of JSON.
func isNumber(text string) bool {
	return text != "" && (text[0] == '-' || text[0] >= '0' && text[0] <= '9') && json.Valid([]byte(text)) && strings.TrimSpace(text) == text
}

// quoted writes a text as a string of JSON.
func quoted(text string) []byte {
	plain := true
	for i := range len(text) {
		plain = plain && text[i] >= ' ' && text[i] < 0x7f && text[i] != '"' && text[i] != '\\'
	}
	if plain {
		b := make([]byte, 0, len(text)+3)
		return append(append(append(b, '"'), text...), '"')
	}
	b, err := json.Marshal(text)
	if err != nil {
		panic(err) // a string
	}
	return b
}
