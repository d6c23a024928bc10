package bench

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/bench/floor"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestTheFloorWritesAsManyRowsAsTheWindowsOrSaysWhyNot(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	seeds := []string{logtest.Serve(t, logtest.Options{}).Addr()}
	cl, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.DefaultProduceTopic("in"))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	if _, err := kadm.NewClient(cl).CreateTopics(ctx, 1, 1, nil, "in", "out"); err != nil {
		t.Fatal(err)
	}
	produce := func(payload string) {
		if err := cl.ProduceSync(ctx, kgo.StringRecord(payload)).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	job := floor.Job{Seeds: seeds, In: "in", Out: "out", Size: 20 * time.Millisecond, Hop: 10 * time.Millisecond, Grace: 5 * time.Millisecond}
	if _, err := job.Count(ctx); err == nil || !strings.Contains(err.Error(), "no records") {
		t.Errorf("an empty topic gives %v", err)
	}
	produce(`{"deviceId":"a","ts":7,"temperature":20.5,"status":"ok"}`) // the windows that end at 10 and 20
	produce(`{"ts": 10, "deviceId": "a", "temperature": -1}`)           // the same
	produce(`{"deviceId":"b","ts":11,"temperature":0}`)                 // 20 and 30
	produce(`{"deviceId":"b","ts":42,"temperature":0}`)                 // 50 and 60, which stay open
	produce(`{"deviceId":"c","ts":1,"temperature":0}`)                  // 10 and 20
	size, err := job.Count(ctx)
	if err != nil || size != (floor.Size{Records: 5, Rows: 6}) {
		t.Fatalf("got %+v, %v", size, err)
	}
	if err := job.Run(ctx, size); err != nil {
		t.Fatal(err)
	}
	ends, err := kadm.NewClient(cl).ListCommittedOffsets(ctx, "out")
	if got := ends["out"][0].Offset; err != nil || got != size.Rows+1 {
		t.Errorf("the output ends at offset %d, want 6 rows and a commit marker: %v", got, err)
	}
	produce(`{"deviceId":"`)
	if _, err := job.Count(ctx); err == nil || !strings.Contains(err.Error(), "must have the members") {
		t.Errorf("a record that is cut short gives %v", err)
	}
}
