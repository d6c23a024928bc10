package topicread

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Whatever the partitions hold, the newest are those that sorting all records gives.
func TestNewestRecordsAgreeWithSorting(t *testing.T) {
	t.Parallel()
	r := newTopicsRig(t)
	const partitions = 5
	r.topic("t", partitions)
	random := rand.New(rand.NewPCG(1, 2))
	start := time.Now().Add(-time.Hour).Truncate(time.Second)
	term, err := r.Log.NewTerm(t.Context(), "writer", eventlog.TermOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer term.Close()
	// One partition has most records, one the newest, one none.
	var records []eventlog.Record
	var all []string
	for i := range 3000 {
		p := int32(0)
		switch {
		case i > 2600:
			p = 1
		case random.IntN(10) == 0:
			p = 2 + random.Int32N(2)
		}
		records = append(records, eventlog.Record{Topic: "t", Partition: p, Value: fmt.Appendf(nil, "%04d", i), Timestamp: start.Add(time.Duration(i) * time.Millisecond)})
		all = append(all, fmt.Sprintf("%04d", i))
	}
	if err := term.Commit(t.Context(), records); err != nil {
		t.Fatal(err)
	}
	for _, n := range []int{1, 10, 399, 1000, 5000} {
		for _, digit := range []string{"", "7"} { // a condition that one record in ten meets
			want := slices.DeleteFunc(slices.Clone(all), func(v string) bool { return !strings.HasSuffix(v, digit) })
			want = want[max(0, len(want)-n):]
			got := r.read(api.TailRequest{Topic: "t", Partition: -1, Last: n, Accept: func(rec *api.TopicRecord) bool { return bytes.HasSuffix(rec.Value, []byte(digit)) }})
			for i := range got {
				_, got[i], _ = strings.Cut(got[i], " ")
			}
			if !slices.Equal(got, want) {
				t.Errorf("the newest %d that end with %q are %d records from %s on, want %d from %s on", n, digit, len(got), first(got), len(want), first(want))
			}
		}
	}
}

func first(list []string) string { return append(slices.Clone(list), "nothing")[0] }

// Large records are left out rather than held, and it is said how many.
func TestNewestRecordsAreBoundedInBytes(t *testing.T) {
	t.Parallel()
	r := newTopicsRig(t)
	r.topic("t", 1)
	const size, records = 900 << 10, 12
	for range records {
		r.append(eventlog.Record{Topic: "t", Value: make([]byte, size)})
	}
	got, skipped := 0, int64(0)
	err := r.Tail(t.Context(), api.TailRequest{Topic: "t", Partition: -1, Last: 100, Progress: func(p api.TailProgress) error {
		skipped += p.Skipped
		return nil
	}}, func(*api.TopicRecord) error { got++; return nil })
	if want := maxNewestBytes / size; err != nil || got != want || skipped != int64(records-want) {
		t.Errorf("%d records and %d skipped, %v; want %d of %d", got, skipped, err, want, records)
	}
}
