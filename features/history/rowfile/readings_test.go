package rowfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

func TestAFileOfAnEarlierReleaseMergesWithReadings(t *testing.T) {
	data, err := os.ReadFile("testdata/b9b78e02.parquet")
	listed, err2 := os.ReadFile("testdata/b9b78e02.json")
	var summary Summary
	if err := errors.Join(err, err2, json.Unmarshal(listed, &summary)); err != nil {
		t.Fatal(err)
	}
	const created, driven = 1_767_225_600_000, 1_767_000_000_000 // the first is the creation time of a message in the file
	old := open(t, data, summary)
	rows, err := read(old, everything)
	wanted := history.Filter{To: everything.To, Measured: windows.WholeMillisecond(created)}
	if err != nil || len(rows) != 2 || old.HasReadings() || !summary.MayHave(wanted) {
		t.Fatalf("the file has the rows %v (%v)", rows, err)
	}
	merge := func(files ...*File) (*File, string) {
		var out bytes.Buffer
		s, err := Merge(t.Context(), &out, files, shred.Plan{})
		if err != nil {
			t.Fatal(err)
		}
		f := open(t, out.Bytes(), s)
		version, _ := parsedOf(f).Lookup(formatKey)
		return f, version
	}
	alone, version := merge(old)
	hasOldColumns := strings.HasPrefix(parsedOf(alone).Schema().String(), strings.TrimSuffix(parsedOf(old).Schema().String(), "}"))
	if !hasOldColumns || old.HasMeasured() || !alone.HasMeasured() || version != "1" || alone.summary.Measured != (history.Period{From: created, To: summary.MaxTime + 1}) {
		t.Errorf("without readings, the file has the version %s and the summary %+v", version, alone.summary)
	}

	row := history.Row{Key: []byte("z"), Time: summary.MaxTime, Body: []byte("68"), Readings: []byte("[1767000000000,{\"t\":20}]\n")}
	data, summary = write(t, []history.Row{row})
	if summary.MayHave(wanted) {
		t.Errorf("the summary %+v does not exclude a later time of measurement", summary)
	}
	both, version := merge(old, open(t, data, summary))
	got, err := read(both, everything)
	if err != nil || !equalRows(got, append(rows, row)) || version != "2" || both.summary.Measured.From != driven ||
		!strings.Contains(parsedOf(both).Schema().String(), "body;\n\toptional binary readings (STRING);\n") {
		t.Errorf("with readings, the file has the version %s, the summary %+v and the rows %v (%v)", version, both.summary, got, err)
	}
	if err := NewWriter(io.Discard, WriterOptions{}).Write(&row); !errors.Is(err, errReadings) {
		t.Errorf("a file without the column takes readings: %v", err)
	}
}
