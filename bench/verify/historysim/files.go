package historysim

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"
)

// dayFiles reads the files of finished days as an outside tool would: by a pattern, without the manifest.
type dayFiles struct {
	dir      string // the folder of the devices' history
	known    map[string]*dayFile
	messages map[*message]bool
}

type dayFile struct {
	sum      [sha256.Size]byte
	rows     int
	messages []*message
	types    map[string]string // of the columns, by their paths
	edited   []row             // the rows of the ledger of edits; only imports and deletions replace a file
}

func newDayFiles(dir string) *dayFiles {
	return &dayFiles{dir: dir, known: map[string]*dayFile{}, messages: map[*message]bool{}}
}

// check checks that the known files have not changed, and then judges the rows of the new files. In this
// order, a file that is listed beside its replacement shows as doubled messages.
func (d *dayFiles) check(l *ledger) error {
	names, err := fs.Glob(os.DirFS(d.dir), "date=*/*.parquet")
	if err != nil {
		return err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return d.known[name] != nil })
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(d.known)), names) {
		data, err := os.ReadFile(filepath.Join(d.dir, name))
		switch f := d.known[name]; {
		case err == nil && f == nil:
			d.add(l, name, data)
		case err == nil && sha256.Sum256(data) != f.sum:
			l.wrong("%s: the file of a finished day has changed", name)
		case err == nil:
		case !errors.Is(err, fs.ErrNotExist):
			return err
		case f == nil: // replaced since the listing
		case !slices.ContainsFunc(f.edited, func(r row) bool { return r.device != typedDevice }):
			l.wrong("%s: the file of a finished day was removed", name)
		default:
			delete(d.known, name)
			for _, m := range f.messages {
				delete(d.messages, m)
			}
		}
	}
	l.update(func(v *Verdict) { v.Files = len(d.known) })
	return nil
}

func (d *dayFiles) add(l *ledger, name string, data []byte) {
	rows, err := parseFile(data)
	if err != nil {
		l.wrong("%s: cannot read the file: %v", name, err)
	}
	f := &dayFile{sum: sha256.Sum256(data), rows: len(rows), types: columnTypes(data)}
	for other, known := range d.known {
		for path, t := range f.types {
			if earlier := known.types[path]; earlier != "" && earlier != t {
				l.wrong("%s: the column %s has the type %s, but %s in %s", name, path, t, earlier, other)
			}
		}
	}
	for _, r := range rows {
		if isEdited(r.device) {
			f.edited = append(f.edited, r)
		}
	}
	d.known[name], f.messages = f, l.checkFile(name, rows, d.messages)
}

// rows returns the number of rows in the known files.
func (d *dayFiles) rows() (n int) {
	for _, f := range d.known {
		n += f.rows
	}
	return n
}

// columnTypes returns the type of each column and group of a file, or nothing if the file cannot be read.
func columnTypes(data []byte) map[string]string {
	types := map[string]string{}
	var add func(*parquet.Column)
	add = func(parent *parquet.Column) {
		for _, c := range parent.Columns() {
			types[strings.Join(c.Path(), ".")] = c.Type().String()
			add(c)
		}
	}
	if f, err := parquet.OpenFile(bytes.NewReader(data), int64(len(data))); err == nil {
		add(f.Root())
	}
	return types
}

type fileRow struct {
	Device     string `parquet:"device"`
	Module     string `parquet:"module,optional"`
	Time       int64  `parquet:"time,timestamp(millisecond)"`
	Properties string `parquet:"properties,optional"`
	Body       []byte `parquet:"body"`
}

func parseFile(data []byte) ([]row, error) {
	stored, err := parquet.Read[fileRow](bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, err
	}
	rows := make([]row, len(stored))
	for i, s := range stored {
		rows[i] = row{device: s.Device, module: s.Module, body: string(s.Body), arrival: s.Time}
		if s.Properties != "" {
			if err := json.Unmarshal([]byte(s.Properties), &rows[i].properties); err != nil {
				return nil, err
			}
		}
	}
	return rows, nil
}

// without calls f while the files are moved away.
func (d *dayFiles) without(f func() error) (err error) {
	for name := range d.known {
		path := filepath.Join(d.dir, name)
		if err := os.Rename(path, path+".away"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.Rename(path+".away", path)) }()
	}
	return f()
}
