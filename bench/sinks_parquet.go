package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/sinks/definition"
)

// intoParquet writes the rows with a Parquet sink, and checks that the files have all rows.
// exportTook is the result of exportJSONLines.
func (b *backlog) intoParquet(ctx context.Context, exportTook time.Duration, out io.Writer) error {
	data := filepath.Join(b.dir, "data")
	counted, rows := map[string]bool{}, 0
	took, err := b.deliver(ctx, definition.Sink{Name: "parquet", Files: "history", Format: "parquet", Every: "1s"}, func() (bool, error) {
		names, err := filepath.Glob(filepath.Join(data, "archive", "history", "*", "*.parquet"))
		for _, name := range names {
			if !counted[name] && err == nil {
				var n int
				n, err = parquetRows(name)
				counted[name], rows = true, rows+n
			}
		}
		return rows >= b.rows, err
	})
	if err != nil {
		return err
	}
	if rows != b.rows {
		return fmt.Errorf("the Parquet files have %d rows, but the topic has %d", rows, b.rows)
	}
	b.report(out, "parquet", took, "export", exportTook)
	return nil
}

// exportJSONLines returns how long "gemello topic export" takes to write the topic to a file.
func (b *backlog) exportJSONLines(ctx context.Context, binary string) (time.Duration, error) {
	file, err := os.Create(filepath.Join(b.dir, "rows.jsonl"))
	if err != nil {
		return 0, err
	}
	defer os.Remove(file.Name())
	defer file.Close()
	var stderr bytes.Buffer
	export := exec.CommandContext(ctx, binary, "topic", "export", sinkTopic, "--format", "jsonl", "--data", filepath.Join(b.dir, "data"))
	export.Stdout, export.Stderr = file, &stderr
	start := time.Now()
	if err := export.Run(); err != nil {
		return 0, fmt.Errorf("gemello topic export failed: %w: %s", err, stderr.Bytes())
	}
	took := time.Since(start)
	lines, buffer := 0, make([]byte, 1<<20)
	for at := int64(0); err == nil; at += int64(len(buffer)) {
		var n int
		n, err = file.ReadAt(buffer, at)
		lines += bytes.Count(buffer[:n], []byte("\n"))
	}
	if !errors.Is(err, io.EOF) {
		return 0, err
	}
	if lines != b.rows {
		return 0, fmt.Errorf("the export has %d rows, but the topic has %d", lines, b.rows)
	}
	return took, nil
}

func parquetRows(name string) (int, error) {
	f, err := os.Open(name)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	file, err := parquet.OpenFile(f, info.Size(), parquet.SkipPageIndex(true))
	if err != nil {
		return 0, fmt.Errorf("cannot read %s: %w", name, err)
	}
	return int(file.NumRows()), nil
}
