package rowfile

import (
	"context"
	"math"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
)

// sampleSpots is the number of places at which [SampleOf] reads rows. Each place costs a page.
const sampleSpots = 32

// Sample returns a sample of the buffer's rows.
func (b *Buffer) Sample() *shred.Sample { return b.sampleOf(shred.SampleRows) }

// Census returns a sample that has all of the buffer's rows.
func (b *Buffer) Census() *shred.Sample { return b.sampleOf(math.MaxInt64) }

func (b *Buffer) sampleOf(rows int64) *shred.Sample {
	total := int64(len(b.entries))
	s, n := new(shred.Sample), min(total, rows)
	var row history.Row
	for i := range n {
		// Devices take turns, so a fixed stride could hit the same devices each time.
		const scatter = 2654435761
		from, to := i*total/n, (i+1)*total/n
		b.fill(&row, &b.entries[from+i*scatter>>8%(to-from)])
		s.Add(&row)
	}
	return s
}

// SampleOf returns a sample of the rows of some files. If a file cannot be read, the error is a
// [*history.FileError].
func SampleOf(ctx context.Context, files ...*File) (*shred.Sample, error) {
	const spotRows = shred.SampleRows / sampleSpots
	var total int64
	for _, f := range files {
		total += f.summary.Rows
	}
	sample, stride := new(shred.Sample), max(spotRows, (total+sampleSpots-1)/sampleSpots)
	filter := history.Filter{From: math.MinInt64, To: math.MaxInt64, Columns: history.Key | history.Body | history.Readings}
	s := new(scanner)
	var before int64 // the rows of the earlier row groups
	for _, f := range files {
		for _, group := range parsedOf(f).RowGroups() {
			s.begin(f, []parquet.RowGroup{group}, filter, keyReadAhead)
			if err := s.beginGroup(); err != nil {
				return nil, f.wrap(err)
			}
			for spot := -(before % stride); spot < group.NumRows(); spot += stride {
				s.row, s.rows = max(spot, 0), min(spot+spotRows, group.NumRows())
				if err := s.addTo(ctx, sample); err != nil {
					return nil, err
				}
			}
			before += group.NumRows()
		}
	}
	return sample, nil
}

// addTo adds the scanner's remaining rows to a sample.
func (s *scanner) addTo(ctx context.Context, sample *shred.Sample) error {
	for {
		b, err := s.next(ctx)
		if b == nil {
			return err
		}
		for i := range b.Len {
			row := b.Row(i)
			sample.Add(&row)
		}
	}
}
