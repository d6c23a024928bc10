package rowfile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
)

var everything = history.Filter{From: math.MinInt64, To: math.MaxInt64, Columns: history.AllColumns}

func write(t testing.TB, rows []history.Row) ([]byte, Summary) {
	t.Helper()
	var b Buffer
	for i := range rows {
		b.Add(&rows[i])
	}
	var file bytes.Buffer
	s, err := b.Write(&file)
	if err != nil || s.Bytes != int64(file.Len()) || s.Rows != int64(len(rows)) {
		t.Fatalf("wrote %d rows in %d bytes: %+v, %v", len(rows), file.Len(), s, err)
	}
	return file.Bytes(), s
}

func open(t testing.TB, data []byte, s Summary) *File {
	t.Helper()
	f, err := Open("f.parquet", bytes.NewReader(data), s)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func read(f *File, filter history.Filter) (rows []history.Row, err error) {
	for _, p := range f.Parts(filter) {
		info := p.Info()
		err := p.Scan(context.Background(), func(b *history.Batch) error {
			for i := range b.Len {
				r := b.Row(i)
				if r.Time < info.MinTime || r.Time > info.MaxTime {
					return fmt.Errorf("the time %d is outside the part %+v", r.Time, info)
				}
				r.Key, r.Module, r.Properties, r.Body = bytes.Clone(r.Key), bytes.Clone(r.Module), bytes.Clone(r.Properties), bytes.Clone(r.Body)
				r.Readings = bytes.Clone(r.Readings)
				rows = append(rows, r)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return rows, nil
}

func equalRows(a, b []history.Row) bool {
	return slices.EqualFunc(a, b, func(a, b history.Row) bool {
		return compareRows(&a, &b) == 0 && bytes.Equal(a.Module, b.Module) && bytes.Equal(a.Properties, b.Properties) && bytes.Equal(a.Body, b.Body) &&
			bytes.Equal(a.Readings, b.Readings)
	})
}

func sorted(rows []history.Row) []history.Row {
	return slices.SortedFunc(slices.Values(rows), func(a, b history.Row) int { return compareRows(&a, &b) })
}

func randomRows(r *rand.Rand, n int, keys []string) []history.Row {
	rows := make([]history.Row, n)
	for i := range rows {
		row := history.Row{Key: []byte(keys[r.IntN(len(keys))]), Time: r.Int64N(1000), Partition: r.Int32N(4), Offset: int64(i)}
		switch r.IntN(20) {
		case 0:
			row.Module = []byte("filter")
		case 1:
			row.Properties = []byte(`{"alert":"yes"}`)
		}
		if r.IntN(50) > 0 {
			row.Body = fmt.Appendf(nil, "{\"n\":%d}\xff", r.IntN(1000))
		}
		if r.IntN(5000) == 0 {
			row.Body = bytes.Repeat([]byte("large"), 60_000)
		}
		if i > n/2 && i%3 == 0 { // the first of several files has no column for them
			row.Readings = fmt.Appendf(nil, "[0,{\"n\":%d}]\n", i)
		}
		rows[i] = row
	}
	return rows
}

func TestMergedFilesReturnTheRowsThatMatch(t *testing.T) {
	for seed, n := range []int{1, 7, 300, 20_000, groupRows + 20_000} {
		t.Run(fmt.Sprint(n, " rows"), func(t *testing.T) {
			if testing.Short() && n > groupRows {
				t.Skip("slow: runs in make test-all")
			}
			r := rand.New(rand.NewPCG(uint64(seed), 0))
			keys := []string{"", "\xff\xff", strings.Repeat("long", 100) + "a", strings.Repeat("long", 100) + "b"}[:seed]
			for i := range 40 {
				keys = append(keys, fmt.Sprint("sensor-", i))
			}
			rows := randomRows(r, n, keys)
			var files []*File
			for piece := range slices.Chunk(rows, n/3+1) {
				data, s := write(t, piece)
				files = append(files, open(t, data, s))
			}
			var merged bytes.Buffer
			s, err := Merge(t.Context(), &merged, files, shred.Plan{})
			if err != nil {
				t.Fatal(err)
			}
			f, all := open(t, merged.Bytes(), s).With(bytes.NewReader(merged.Bytes()), new(Buffers)), sorted(rows)
			filters := []history.Filter{everything}
			for i := range 2 * len(keys[:6]) {
				filter := history.Filter{From: r.Int64N(600) - 100, To: 500 + r.Int64N(600), Columns: history.AllColumns}
				if i%2 == 0 {
					filter.Keys = []string{keys[i/2]}
				} else if i%4 == 1 {
					filter.Keys = slices.Sorted(slices.Values([]string{keys[r.IntN(len(keys))], "sensor-1x", "sensor-9"}))
				}
				filters = append(filters, filter)
			}
			for _, filter := range filters {
				want := slices.DeleteFunc(slices.Clone(all), func(r history.Row) bool {
					return r.Time < filter.From || r.Time >= filter.To || filter.Keys != nil && !slices.Contains(filter.Keys, string(r.Key))
				})
				if got, err := read(f, filter); err != nil || !equalRows(got, want) {
					t.Fatalf("%d rows, filter %.60v: got %d rows, want %d: %v", n, filter, len(got), len(want), err)
				}
			}
		})
	}
}

func TestTheLibraryReadsTheDocumentedColumns(t *testing.T) {
	data, _ := write(t, []history.Row{
		{Key: []byte("b"), Time: 2, Partition: 1, Offset: 9, Body: []byte{0xff}},
		{Key: []byte("a"), Module: []byte("m"), Time: 3, Offset: 4, Properties: []byte(`{"k":"v"}`), Body: []byte("{}")},
	})
	f, err := parquet.OpenFile(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	const want = `message row {
	required binary device (STRING);
	optional binary module (STRING);
	required int64 time (TIMESTAMP(isAdjustedToUTC=true,unit=MILLIS));
	required int32 partition (INT(32,true));
	required int64 offset (INT(64,true));
	optional binary properties (STRING);
	required binary body;
	required int64 measured (TIMESTAMP(isAdjustedToUTC=true,unit=MILLIS));
}`
	if got := f.Schema().String(); got != want {
		t.Errorf("the schema is\n%s", got)
	}
	rows := make([]parquet.Row, 3)
	reader := f.RowGroups()[0].Rows()
	defer reader.Close()
	n, _ := reader.ReadRows(rows)
	if got := fmt.Sprintf("%s", rows[:n]); got != "[[a m 3 0 4 {\"k\":\"v\"} {} 3] [b <null> 2 1 9 <null> \xff 2]]" {
		t.Errorf("the rows are %q", got)
	}
}

func TestDamageNeverGivesWrongRows(t *testing.T) {
	rows := randomRows(rand.New(rand.NewPCG(1, 0)), 60, []string{"a", "b", "c"})
	data, s := write(t, rows)
	want := sorted(rows)
	check := func(what string, data []byte) {
		var got []history.Row
		f, err := Open("f.parquet", bytes.NewReader(data), s)
		if err == nil {
			got, err = read(f, everything)
		}
		_, named := errors.AsType[*history.FileError](err)
		if err == nil && !equalRows(got, want) || err != nil && (!named || !errors.Is(err, ErrDamaged)) {
			t.Fatalf("%s: %d rows, %v", what, len(got), err)
		}
	}
	for i := range data {
		for _, mask := range []byte{1 << (i % 8), 0xff} {
			changed := bytes.Clone(data)
			changed[i] ^= mask
			check(fmt.Sprintf("byte %d xor %#x", i, mask), changed)
		}
		check(fmt.Sprintf("cut at %d", i), data[:i])
	}
}

type countingReader struct {
	io.ReaderAt
	bytes int
}

func (c *countingReader) ReadAt(p []byte, offset int64) (int, error) {
	c.bytes += len(p)
	return c.ReaderAt.ReadAt(p, offset)
}

func readings(devices, each int) []history.Row {
	r := rand.New(rand.NewPCG(1, 0))
	var rows []history.Row
	for i := range devices * each {
		rows = append(rows, history.Row{
			Key: fmt.Appendf(nil, "a-long-common-prefix-%05d", i%devices), Time: int64(i) * 60, Offset: int64(i),
			Body: fmt.Appendf(nil, `{"temperature":%.2f,"humidity":%.1f,"pressure":%.1f,"battery":%d,"status":"ok","seq":%d}`, 20+r.Float64()*5, 40+r.Float64()*9, 1000+r.Float64()*9, 99-i/devices/9, i/devices),
		})
	}
	return rows
}

func TestOneKeyReadsFewPages(t *testing.T) {
	data, s := write(t, readings(1000, 100))
	r := &countingReader{ReaderAt: bytes.NewReader(data)}
	filter := everything
	filter.Keys, filter.Columns = []string{"a-long-common-prefix-00500"}, history.Time|history.Body
	if rows, err := read(open(t, data, s).With(r, nil), filter); err != nil || len(rows) != 100 || r.bytes > len(data)/8 {
		t.Errorf("read %d rows from %d of %d bytes: %v", len(rows), r.bytes, len(data), err)
	}
}

func TestWriterRefusesRowsOutOfOrder(t *testing.T) {
	w := NewWriter(io.Discard, WriterOptions{})
	if err := errors.Join(w.Write(&history.Row{Key: []byte("b")}), w.Write(&history.Row{Key: []byte("a")})); !errors.Is(err, errOrder) {
		t.Errorf("got %v", err)
	}
}

// FuzzColumn decodes pages whose checksum is right, although their content is not.
func FuzzColumn(f *testing.F) {
	f.Add([]byte{2, 0, 0, 0, 'h', 'i'}, uint8(bodyColumn))
	f.Add([]byte{2, 0, 0, 0, 2, 1, 1, 0, 0, 0, 'm'}, uint8(moduleColumn))
	f.Fuzz(func(t *testing.T, page []byte, index uint8) {
		c := column{index: []int{moduleColumn, bodyColumn}[index/2%2], plain: page}
		if c.decode(1) && len(c.texts[0]) > len(page) {
			t.Errorf("the value has %d bytes", len(c.texts[0]))
		}
	})
}

func BenchmarkFile(b *testing.B) {
	rows := readings(2000, 143)
	small, smallSummary := write(b, rows)
	var merged bytes.Buffer
	s, err := Merge(b.Context(), &merged, []*File{open(b, small, smallSummary)}, shred.Plan{})
	if err != nil {
		b.Fatal(err)
	}
	run := func(name string, do func() error) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if err := do(); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(rows)), "ns/row")
			b.ReportMetric(float64(s.Bytes)/float64(len(rows)), "stored-B/row")
		})
	}
	plainSummary := s
	run("write", func() error { write(b, rows); return nil })
	run("merge", func() error {
		_, err := Merge(b.Context(), io.Discard, []*File{open(b, small, smallSummary)}, shred.Plan{})
		return err
	})
	run("write with fields", func() error { writeFields(b, rows); return nil })
	run("merge with fields", func() error {
		files := []*File{open(b, small, smallSummary)}
		sample, err := SampleOf(b.Context(), files...)
		if err == nil {
			s, err = Merge(b.Context(), io.Discard, files, planOf(sample))
		}
		return err
	})
	run("scan", func() (err error) {
		for _, p := range open(b, merged.Bytes(), plainSummary).Parts(history.Filter{To: math.MaxInt64, Columns: history.Key | history.Body}) {
			err = errors.Join(err, p.Scan(b.Context(), func(*history.Batch) error { return nil }))
		}
		return err
	})
}
