package past

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/logrecord"
)

func TestRecordsComeInTheOrderOfArrival(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var rows []history.Row
	var want []string
	for i := range int64(3000) {
		row := message(fmt.Sprint("d", random.IntN(50)), i, fmt.Sprintf(`{"n":%d}`, random.Int64()))
		row.Module, row.Properties, row.Partition = []byte("m"), []byte(`{"a":"b"}`), int32(i%3)
		rows, want = append(rows, row), append(want, fmt.Sprintf("%d %d %d %s m a=b %s", row.Time, row.Partition, i, row.Key, row.Body))
	}
	random.Shuffle(2000, func(i, j int) { rows[i], rows[j] = rows[j], rows[i] }) // so that parts overlap
	reader, dir := readerOf(rows, 400), t.TempDir()
	reader.Warnings = []warning.Coded{{Code: history.Gap}}
	var got []string
	var warnings []warning.Coded
	o := Options{Reader: reader, From: t0, To: t0 + 2999_000, MaxMemory: 64 << 10, ScratchDir: dir, MaxDisk: 1 << 30}
	o.Warn = func(w warning.Coded) { warnings = append(warnings, w) }
	err := Records(t.Context(), history.Devices, history.Module|history.Properties|history.Body, o, func(p int32, r *logrecord.Record) error {
		got = append(got, fmt.Sprintf("%d %d %d %s %s %s %s", r.Arrival.Time().UnixMilli(), p, r.Offset, r.Key, r.Header(device.HeaderModule), r.Header(device.HeaderBag), r.Value))
		return nil
	})
	if err != nil || !slices.Equal(got, want[:2999]) {
		t.Errorf("%d records, %v; the first are %q, want %q", len(got), err, got[:min(len(got), 2)], want[:2])
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 || reader.Snapshots.Load() != 0 || !slices.Equal(warnings, reader.Warnings) {
		t.Errorf("files %v, %d open snapshots, warnings %v", left, reader.Snapshots.Load(), warnings)
	}
	o.MaxDisk = 1
	if err := Records(t.Context(), history.Devices, history.Body, o, func(int32, *logrecord.Record) error { return nil }); err == nil {
		t.Error("the records were sorted within a limit that they exceed")
	}
}
