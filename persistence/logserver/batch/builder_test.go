package batch

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestABuiltBatchIsWhatOthersWrite compares with the codec of another
// implementation, and has Check read it.
func TestABuiltBatchIsWhatOthersWrite(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	some := func(most int) []byte {
		switch n := r.IntN(most + 2); n {
		case 0:
			return nil
		default:
			return bytes.Repeat([]byte{byte(r.Uint32())}, n-1)
		}
	}
	var w Builder
	for round := range 300 {
		w.Reset()
		want := kmsg.NewRecordBatch()
		want.PartitionLeaderEpoch, want.Magic = -1, 2
		want.ProducerID, want.ProducerEpoch, want.FirstSequence = r.Int64N(1e6), int16(r.IntN(9)), r.Int32()
		want.FirstTimestamp = 1_700_000_000_000
		want.MaxTimestamp = want.FirstTimestamp
		n := 1 + r.IntN(40)
		want.NumRecords, want.LastOffsetDelta = int32(n), int32(n-1)
		for i := range n {
			ms := want.FirstTimestamp
			if i > 0 {
				ms += r.Int64N(1000) - 200
			}
			want.MaxTimestamp = max(want.MaxTimestamp, ms)
			key, value := some(20), some(300)
			one := kmsg.NewRecord()
			one.OffsetDelta, one.TimestampDelta64, one.Key, one.Value = int32(i), ms-want.FirstTimestamp, key, value
			fields := make([]Field, r.IntN(4))
			for j := range fields {
				fields[j] = Field{strings.Repeat("h", r.IntN(70)), some(70)}
				one.Headers = append(one.Headers, kmsg.Header(fields[j]))
			}
			if i%2 == 0 {
				w.Add(ms, key, value, fields)
			} else {
				w.AddPacked(ms, key, value, AppendFields(nil, fields))
			}
			body := one.AppendTo(nil)
			one.Length = int32(len(body) - 1) // less a length of zero
			want.Records = one.AppendTo(want.Records)
		}
		by := Producer{want.ProducerID, want.ProducerEpoch, want.FirstSequence, round%2 == 1}
		if by.Transactional {
			want.Attributes = txnBit
		}
		got := w.Seal(by)
		if !bytes.Equal(got, seal(&want)) {
			t.Fatalf("round %d: %d records differ", round, n)
		}
		if c, err := Check(got); err != nil || c != w.Checked() {
			t.Fatalf("round %d: %v; the batch is %+v, its builder says %+v", round, err, c, w.Checked())
		}
		if w.Size() != len(got) || int(w.Count()) != n {
			t.Errorf("%d bytes and %d records, want %d and %d", w.Size(), w.Count(), len(got), n)
		}
	}
}

func TestABatchIsSealedAgainForAnotherProducer(t *testing.T) {
	var w Builder
	w.Add(1000, []byte("k"), nil, nil)
	first := Producer{ID: 1, Epoch: 2, Sequence: 3}
	want := bytes.Clone(w.Seal(first))
	SetAppendTime(w.Seal(Producer{ID: 7}), 5000) // as the log does
	SetBase(w.b, 99)
	if got := w.Seal(first); !bytes.Equal(got, want) {
		t.Errorf("got %x\nwant %x", got, want)
	}
}

func BenchmarkBuilder(b *testing.B) {
	for _, n := range []int{1, 100} {
		b.Run(fmt.Sprint("records=", n), func(b *testing.B) {
			key, value := []byte("device-0001"), make([]byte, 150)
			headers := []Field{{"kind", []byte("telemetry")}, {"clock", []byte("1700000000000")}}
			var w Builder
			b.ReportAllocs()
			for b.Loop() {
				w.Reset()
				for range n {
					w.Add(1_700_000_000_000, key, value, headers)
				}
				w.Seal(Producer{ID: 1})
			}
		})
	}
}
