package rowstore

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

func BenchmarkCodec(b *testing.B) {
	in := newTelemetry()
	var buf []byte
	var row stage.Row
	for i := 0; b.Loop(); i++ {
		buf = AppendRow(buf[:0], in.row(i, i))
		if _, err := DecodeRow(buf, &row); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkReorder(b *testing.B) {
	for _, c := range []struct {
		name  string
		time  func(i int) int
		delay int
	}{
		{"sorted", func(i int) int { return i }, 0},
		{"ties", func(i int) int { return i / 100 * 100 }, 100},
		{"8 streams", func(i int) int { return i/4000*4000 + i%500*8 + i/500%8 }, 4000},
		{"random", func(i int) int { return i + int(stage.MixID(uint64(i), 0)%50_000) }, 0},
	} {
		b.Run(c.name, func(b *testing.B) {
			in, r := newTelemetry(), NewReorder(stage.Storage{Budget: windows.NewBudget(1 << 30)})
			for i := 0; b.Loop(); i++ {
				r.Add(0, in.row(c.time(i), i))
				for _, row := r.Next(windows.Tick(i - c.delay)); row != nil; _, row = r.Next(windows.Tick(i - c.delay)) {
				}
			}
		})
	}
}

// BenchmarkRows appends a row, finds the row before it with the same key, and expires a row.
func BenchmarkRows(b *testing.B) {
	for _, keys := range []int{10_000, 1 << 40} {
		b.Run(fmt.Sprint(keys, " keys"), func(b *testing.B) {
			in, r := newTelemetry(), NewRows(stage.Storage{Budget: windows.NewBudget(1 << 30)})
			for i := 0; b.Loop(); i++ {
				row := in.row(i, i%keys)
				r.ScanBack(row.Key, 0, Never, func(Ref, *stage.Row) bool { return false })
				r.Append(row)
				r.Drop(row.Time - 100_000)
			}
		})
	}
}

func BenchmarkMap(b *testing.B) {
	for _, keys := range []int{10_000, 1 << 40} {
		b.Run(fmt.Sprint(keys, " keys"), func(b *testing.B) {
			in, m := newTelemetry(), NewMap(stage.Storage{Budget: windows.NewBudget(1 << 30)}, bytesCodec())
			for i := 0; b.Loop(); i++ {
				row := in.row(i, i%keys)
				e, _ := m.Open(row.Key)
				m.SetTimer(e, row.Time+100_000)
				if e, _ := m.Next(row.Time); e != nil {
					m.Delete(e)
				}
			}
		})
	}
}
