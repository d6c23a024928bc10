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

	"github.com/parquet-go/parquet-go"
)

// dayFiles reads the files of finished days as an outside tool would: by a pattern, without the manifest.
type dayFiles struct {
	dir      string // the folder of the devices' history
	sums     map[string][sha256.Size]byte
	messages map[*message]bool
}

func newDayFiles(dir string) *dayFiles {
	return &dayFiles{dir: dir, sums: map[string][sha256.Size]byte{}, messages: map[*message]bool{}}
}

// check judges the rows of the new files, and checks that the known files have not changed.
func (d *dayFiles) check(l *ledger) error {
	names, err := fs.Glob(os.DirFS(d.dir), "date=*/*.parquet")
	if err != nil {
		return err
	}
	names = slices.AppendSeq(names, maps.Keys(d.sums))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		data, err := os.ReadFile(filepath.Join(d.dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			l.wrong("%s: the file of a finished day was removed", name)
			continue
		} else if err != nil {
			return err
		}
		sum := sha256.Sum256(data)
		if first, known := d.sums[name]; known {
			if sum != first {
				l.wrong("%s: the file of a finished day has changed", name)
			}
			continue
		}
		d.sums[name] = sum
		if rows, err := parseFile(data); err != nil {
			l.wrong("%s: cannot read the file: %v", name, err)
		} else {
			l.checkFile(name, rows, d.messages)
		}
	}
	l.update(func(v *Verdict) { v.Files = len(d.sums) })
	return nil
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
	for name := range d.sums {
		path := filepath.Join(d.dir, name)
		if err := os.Rename(path, path+".away"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.Rename(path+".away", path)) }()
	}
	return f()
}
