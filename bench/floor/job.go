package floor

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// rowsPerTransaction is large, so that commits add next to nothing to the baseline.
const rowsPerTransaction = 100_000

// Job describes the windows whose cost the baseline bounds. Both topics must exist.
type Job struct {
	Seeds            []string
	In, Out          string
	Size, Hop, Grace time.Duration
}

// Size is the number of records that a job reads, and of the rows that it writes.
type Size struct{ Records, Rows int64 }

// Count returns the size of the job. It keeps a set of all windows, so it is not part of the baseline.
func (j *Job) Count(ctx context.Context) (s Size, err error) {
	type window struct {
		partition int32
		device    string
		end       int64
	}
	windows, devices, newest := map[window]struct{}{}, map[string]string{}, map[int32]int64{}
	size, hop := j.Size.Milliseconds(), j.Hop.Milliseconds()
	if hop < 1 || size < 1 {
		return s, fmt.Errorf("the size and the hop of a window must be at least 1ms, not %s and %s", j.Size, j.Hop)
	}
	s.Records, err = read(ctx, j.Seeds, j.In, func(r *reading) {
		device, known := devices[r.device]
		if !known {
			device = strings.Clone(r.device)
			devices[device] = device
		}
		newest[r.partition] = max(newest[r.partition], r.ts)
		for end := (r.ts + hop - 1) / hop * hop; end-size < r.ts; end += hop { // a window includes its end
			windows[window{r.partition, device, end}] = struct{}{}
		}
	})
	for w := range windows {
		if w.end < newest[w.partition]-j.Grace.Milliseconds() {
			s.Rows++
		}
	}
	return s, err
}

// Run reads the input, and meanwhile writes s.Rows rows that look like those of the windows.
func (j *Job) Run(ctx context.Context, s Size) (err error) {
	cl, err := kgo.NewClient(kgo.SeedBrokers(j.Seeds...), kgo.DefaultProduceTopic(j.Out), kgo.TransactionalID("floor-"+j.Out))
	if err != nil {
		return err
	}
	defer cl.Close()
	out := writer{client: cl, failed: kgo.AbortingFirstErrPromise(cl)}
	var due int64 // rows times records, so that the rows are spread evenly without a division
	_, err = read(ctx, j.Seeds, j.In, func(r *reading) {
		for due += s.Rows; due >= s.Records; due -= s.Records {
			out.write(ctx, r, j.Size.Milliseconds())
		}
	})
	if out.commit(ctx); out.err != nil {
		return fmt.Errorf("cannot write to topic %s: %w", j.Out, out.err)
	}
	return err
}

// writer writes rows in transactions, and keeps the first error.
type writer struct {
	client *kgo.Client
	failed *kgo.FirstErrPromise
	open   int // rows in the current transaction
	text   []byte
	err    error
}

func (w *writer) write(ctx context.Context, r *reading, size int64) {
	if w.open == 0 && w.err == nil {
		w.err = w.client.BeginTransaction()
	}
	if w.err != nil {
		return
	}
	if cap(w.text)-len(w.text) < 512 {
		w.text = make([]byte, 0, 256<<10)
	}
	from := len(w.text)
	b := append(append(w.text, `{"deviceId":"`...), r.device...)
	key := b[len(b)-len(r.device):]
	b = strconv.AppendInt(append(b, `","windowStart":`...), r.ts-size, 10)
	b = strconv.AppendInt(append(b, `,"windowEnd":`...), r.ts, 10)
	for _, name := range [...]string{`,"count":1,"sum":`, `,"min":`, `,"max":`} {
		b = strconv.AppendFloat(append(b, name...), r.temperature, 'f', -1, 64)
	}
	w.text = append(b, '}')
	w.client.Produce(ctx, &kgo.Record{Key: key, Value: w.text[from:]}, w.failed.Promise())
	if w.open++; w.open == rowsPerTransaction {
		w.commit(ctx)
	}
}

func (w *writer) commit(ctx context.Context) {
	if w.open > 0 && w.err == nil {
		if w.err = cmp.Or(w.client.Flush(ctx), w.failed.Err()); w.err == nil {
			w.err = w.client.EndTransaction(ctx, kgo.TryCommit)
		}
	}
	w.open = 0
}
