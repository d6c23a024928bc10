//go:build lives

package lives

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing/synctest"
	"time"

	"github.com/parquet-go/parquet-go"
)

// fileRow has the values of a row by the paths of their columns, such as fields.v. A column that the file lacks is
// NULL, as with DuckDB's union_by_name.
type fileRow map[string]parquet.Value

func (r fileRow) text(column string) string { return string(r[column].ByteArray()) }

func (r fileRow) time(column string) time.Time { return time.UnixMilli(r[column].Int64()) }

func (r fileRow) number(column string) *int {
	switch v := r[column]; {
	case v.IsNull():
		return nil
	case v.Kind() == parquet.Double:
		return new(int(v.Double()))
	default:
		return new(int(v.Int64()))
	}
}

func (r fileRow) isVoided() bool { return strings.HasPrefix(r.text("readings"), "[]") }

// historyFiles returns the Parquet files that match a pattern of folders in the history.
func (l *life) historyFiles(folders string) []string {
	synctest.Wait()

	files, err := filepath.Glob(filepath.Join(l.historyDir(), folders, "*.parquet"))
	l.check(err)
	return files
}

// readDays reads the folders of a source's days as another program would, with none of the hub's code.
func (l *life) readDays(source string) (rows []fileRow) {
	for _, name := range l.historyFiles(source + "/date=*") {
		read, err := readParquet(name)
		if err != nil {
			l.find(finding{Rule: honest, Table: filepath.Base(source), Text: fmt.Sprintf("another program cannot read %s: %v", name, err)})
		}

		l.debug(fmt.Sprintf("%s has %v", name, read))
		rows = append(rows, read...)
	}
	return rows
}

func readParquet(name string) (rows []fileRow, err error) {
	content, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	file, err := parquet.OpenFile(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return nil, err
	}

	reader := parquet.NewReader(file)
	defer reader.Close()

	columns := file.Schema().Columns()
	for next := make([]parquet.Row, 1); err == nil; {
		var n int
		if n, err = reader.ReadRows(next); n == 0 {
			continue
		}

		row := fileRow{}
		for _, v := range next[0] {
			row[strings.Join(columns[v.Column()], ".")] = v.Clone()
		}
		rows = append(rows, row)
	}

	if errors.Is(err, io.EOF) {
		return rows, nil
	}
	return nil, err
}
