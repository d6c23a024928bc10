package catalog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/syntax"
)

// Limits of a sample.
const (
	// A sample stops after sampleTimeout if any field is known by then. Without a field, the query could
	// only fail, so the sample waits longer for its first records.
	sampleTimeout, firstSampleTimeout = 5 * time.Second, time.Minute

	partsPerAge = 16
	// Of one part, a sample looks at so many rows and bytes, and keeps so many.
	scannedRows, scannedBytes = 8192, 2 << 20
	keptRows, keptBytes       = 256, 128 << 10
	// rowsPerShape is more than 1, because the digits decide whether a number is whole and a string is a time.
	rowsPerShape = 16
	sampleBytes  = 4 << 20
)

// ages divide the past, because a part can be read only from its beginning, and the newest records matter most.
var ages = []time.Duration{10 * time.Second, time.Hour, math.MaxInt64}

var errEnough = errors.New("the sample has enough of this part")

// A sample is some records of a source. Most records differ from others only in their numbers, so a sample
// keeps only a few of each shape. It can therefore look at many more records than it could parse. Each kept
// record stands for its share of the records of its shape.
//
// A sample is also a source for the SQL engine, which reads the batches and readings in it as queries do.
type sample struct {
	rows   history.Batch
	bytes  int
	shapes map[uint64]int // how many records of each shape were seen
}

// collect adds records from all of a source's past. It returns the first error, but continues after a part
// that cannot be read. hasFields says that an earlier sample has found fields.
func (s *sample) collect(ctx context.Context, r history.Reader, source string, now time.Time, hasFields bool) (failed error) {
	patient, cancel := context.WithTimeout(ctx, firstSampleTimeout)
	defer cancel()
	brief, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	limit := func() context.Context {
		if hasFields || s.rows.Len > 0 {
			return brief
		}
		return patient
	}
	f := history.Filter{From: math.MaxInt64, Columns: history.Key | history.Time | history.Properties | history.Body}
	if source == sql.DevicesSource {
		f.Columns |= history.Readings
	}
	for _, age := range ages {
		f.To, f.From = f.From, max(now.UnixMilli()-age.Milliseconds(), 0)
		snapshot, err := r.Open(limit(), source, f)
		if err != nil {
			return cmp.Or(failed, err)
		}
		// The parts are spread evenly, from the newest to the oldest.
		all := len(snapshot.Parts)
		for i, n := 0, min(all, partsPerAge); i < n && s.bytes < sampleBytes && limit().Err() == nil; i++ {
			failed = cmp.Or(failed, s.addPart(limit(), snapshot.Parts[all-1-i*(all-1)/max(n-1, 1)]))
		}
		if snapshot.Close(); source == syntax.TwinsSource { // every range has all twins
			break
		}
	}
	return failed
}

func (s *sample) addPart(ctx context.Context, p history.Part) error {
	rows, size, lastRow, lastByte := 0, 0, s.rows.Len+keptRows, s.bytes+keptBytes
	// Files are sorted by device, so one device must not use up the room of those after it.
	var key string
	var keyRows, keyBytes int // what the sample had before the device's first row
	err := p.Scan(ctx, func(b *history.Batch) error {
		for i := range b.Len {
			row := b.Row(i)
			if string(row.Key) != key || key == "" {
				key, keyRows, keyBytes = string(row.Key), s.rows.Len, s.bytes
			}
			shape := shapeOfRow(&row)
			hasRoom := s.rows.Len-keyRows < keptRows/2 && s.bytes-keyBytes < keptBytes/2
			if hasRoom || s.shapes[shape] >= rowsPerShape {
				s.shapes[shape]++
			}
			if hasRoom && s.shapes[shape] <= rowsPerShape {
				s.bytes += len(row.Body) + len(row.Readings) + len(row.Properties)
				s.rows.Append(&history.Row{
					Key: slices.Clone(row.Key), Time: row.Time, Offset: int64(s.rows.Len),
					Properties: slices.Clone(row.Properties), Body: slices.Clone(row.Body), Readings: slices.Clone(row.Readings),
				})
			}
			if rows, size = rows+1, size+len(row.Body); rows == scannedRows || size >= scannedBytes || s.rows.Len == lastRow || s.bytes >= lastByte {
				return errEnough
			}
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

func shapeOfRow(row *history.Row) uint64 { return shapeOf(row.Body) + 31*shapeOf(row.Readings) }

// byWeight divides the kept records by how many records each stands for. The rows of a query do not say which
// record they come from, so each weight needs its own run.
func (s *sample) byWeight() map[int]*sample {
	parts := map[int]*sample{}
	for i := range s.rows.Len {
		row := s.rows.Row(i)
		weight := max((s.shapes[shapeOfRow(&row)]+rowsPerShape/2)/rowsPerShape, 1)
		if parts[weight] == nil {
			parts[weight] = &sample{}
		}
		parts[weight].rows.Append(&row)
	}
	return parts
}

// shapeOf hashes a text without the values of its digits. Digits after a letter belong to a name such as t1.
func shapeOf(text []byte) (hash uint64) {
	inName := false
	for _, c := range text {
		if c < '0' || c > '9' {
			inName = c >= 'A'
		} else if !inName {
			continue
		}
		hash = (hash ^ uint64(c)) * 0x100000001b3
	}
	return hash
}

// addFields adds the fields of the sample's records.
func (s *sample) addFields(ctx context.Context, source string, to fields) error {
	text := "SELECT * FROM sample"
	switch source {
	case sql.DevicesSource:
		text = "SELECT * FROM devices"
	case syntax.TwinsSource:
		text = "SELECT tags, latest FROM sample"
	}
	q, err := past.Compile(text, past.CompileOptions{})
	if err != nil {
		return err
	}
	defer to.trim()
	parts, left := s.byWeight(), int64(4*keptRows*partsPerAge)
	for _, weight := range slices.Backward(slices.Sorted(maps.Keys(parts))) {
		_, err = q.Run(ctx, past.Options{Reader: parts[weight], To: math.MaxInt64, Workers: 1, Limit: max(left, keptRows), Row: func(row []byte) error {
			var object map[string]any
			d := json.NewDecoder(bytes.NewReader(row))
			if d.UseNumber(); d.Decode(&object) == nil {
				to.addRecord(object, weight)
			}
			left--
			return nil
		}})
		if err != nil {
			return err
		}
	}
	return nil
}

// Open implements history.Reader.
func (s *sample) Open(context.Context, string, history.Filter) (*history.Snapshot, error) {
	return &history.Snapshot{Parts: []history.Part{s}, Close: func() {}}, nil
}

// Info implements history.Part.
func (s *sample) Info() history.PartInfo {
	return history.PartInfo{MinTime: slices.Min(s.rows.Time), MaxTime: slices.Max(s.rows.Time), Rows: int64(s.rows.Len)}
}

// Scan implements history.Part.
func (s *sample) Scan(_ context.Context, visit func(*history.Batch) error) error {
	return visit(&s.rows)
}
