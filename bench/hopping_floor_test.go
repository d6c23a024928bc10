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

func TestTheFloorScansEveryRecordOrSaysWhyNot(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	seeds := []string{logtest.Serve(t, logtest.Options{}).Addr()}
	cl, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.DefaultProduceTopic("in"))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	if _, err := kadm.NewClient(cl).CreateTopic(ctx, 3, 1, nil, "in"); err != nil {
		t.Fatal(err)
	}
	produce := func(payload string) {
		if err := cl.ProduceSync(ctx, kgo.StringRecord(payload)).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := floor.Read(ctx, seeds, "in"); err == nil || !strings.Contains(err.Error(), "no records") {
		t.Errorf("an empty topic gives %v", err)
	}
	produce(`{"deviceId":"a","ts":7,"temperature":20.5,"status":"ok"}`)
	produce(`{"ts": 5, "deviceId": "b", "temperature": -1}`)
	if got, err := floor.Read(ctx, seeds, "in"); err != nil || got != (floor.Totals{Records: 2, Newest: 7, Temperature: 19.5}) {
		t.Errorf("got %+v, %v", got, err)
	}
	produce(`{"deviceId":"`)
	if _, err := floor.Read(ctx, seeds, "in"); err == nil || !strings.Contains(err.Error(), "must have the members") {
		t.Errorf("a record that is cut short gives %v", err)
	}
}
