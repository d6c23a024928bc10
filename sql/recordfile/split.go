package recordfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/sql/pipeline"
)

// Options say how a text is read. With the zero value, its first characters decide.
type Options struct {
	Name      string // of the file, whose extension suggests a format
	Format    string // json or csv; empty: it is detected
	Delimiter rune   // of CSV; 0: it is detected
	AllText   bool   // values of CSV are text, as in Azure
	// KeepBroken makes a record of each line that is not JSON, instead of an error.
	KeepBroken bool
	// Types are the declared types of the columns of reference data.
	Types pipeline.ColumnTypes

	// reference ends the reading at the first record that reference data has no room for. The size
	// of a text does not bound its records, because CSV repeats the names of the columns in each.
	reference bool
}

// enough reports whether no more records need to be read.
func (o *Options) enough(all *Records) bool {
	return o.reference && (all.size > pipeline.MaxReferenceBytes || len(all.Texts) > pipeline.MaxReferenceValues)
}

// Records are the records of a text, each as JSON, with the lines on which they begin.
type Records struct {
	Texts [][]byte
	Lines []int // from 1
	size  int   // of the records that were made from CSV

	// Of reference data in CSV.
	warnings []csvrows.Error
}

func (r *Records) add(text []byte, line int) {
	r.Texts, r.Lines = append(r.Texts, text[:len(text):len(text)]), append(r.Lines, line)
}

func errorInLine(line int, format string, args ...any) error {
	return &csvrows.Error{Line: line, Cause: fmt.Sprintf(format, args...)}
}

// Split returns the records of a text in UTF-8. An error is a [csvrows.Error], also for JSON.
func Split(text []byte, o Options) (Records, error) {
	options := csvOptions{delimiter: o.Delimiter, usual: ',', allText: o.AllText, reference: o.reference, types: o.Types}
	if o.extension() == ".tsv" {
		options.usual = '\t'
	}
	start := bytes.TrimSpace(text)
	likeJSON := bytes.HasPrefix(start, []byte("{")) || bytes.HasPrefix(start, []byte("[")) && bytes.HasPrefix(bytes.TrimSpace(start[1:]), []byte("{"))
	if o.StatedFormat() == "csv" && (o.Format == "csv" || !likeJSON) {
		return splitCSV(text, options)
	}
	all, err := splitJSON(text, Options{reference: o.reference})
	if err == nil {
		return all, nil
	}
	// CSV is often saved under another name. A table needs two columns and a row to be taken for one.
	if o.Format == "" && !beginsAsJSON(text) {
		options.leastColumns = 2
		table, csvErr := splitCSV(text, options)
		if csvErr == nil && len(table.Texts) > 0 {
			return table, nil
		}
		if csvErr != nil && !o.KeepBroken && !errors.Is(csvErr, errNoTable) {
			return Records{}, csvErr
		}
	}
	if o.KeepBroken {
		return splitJSON(text, o)
	}
	return Records{}, err
}

// StatedFormat returns the format that the options or the name of the file state: json, csv, cbor or avro.
func (o *Options) StatedFormat() string {
	switch ext := o.extension(); {
	case o.Format != "":
		return o.Format
	case ext == ".cbor", ext == ".avro":
		return ext[1:]
	case ext == ".csv", ext == ".tsv", o.Delimiter != 0 && ext != ".json" && ext != ".jsonl":
		return "csv"
	}
	return "json"
}

// extension returns the extension of the file's name in lower case, without that of a compression.
func (o *Options) extension() string {
	name := strings.ToLower(o.Name)
	switch ext := filepath.Ext(name); ext {
	case ".gz", ".gzip", ".zz", ".zlib", ".deflate":
		name = strings.TrimSuffix(name, ext)
	}
	return filepath.Ext(name)
}

// IsNumber reports whether a text is a number of JSON.
func IsNumber(text string) bool {
	return text != "" && (text[0] == '-' || text[0] >= '0' && text[0] <= '9') && json.Valid([]byte(text)) && strings.TrimSpace(text) == text
}

// Quote writes a text as a string of JSON.
func Quote(text string) []byte {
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
