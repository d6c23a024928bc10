package bench

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// fleetLog holds messages of device 0 and the rows of one pipeline.
func fleetLog(t *testing.T, seqs, rows []int64) *eventlog.Log {
	t.Helper()
	log, _ := logtest.Start(t, logtest.Options{})
	if err := log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "gemello.events", Partitions: 2}, eventlog.TopicSpec{Name: fleetTopic(0), Partitions: 2}); err != nil {
		t.Fatal(err)
	}
	a, err := log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	put := func(topic string, value []byte) {
		a.Append(t.Context(), &eventlog.Record{Topic: topic, Key: []byte("fleet-00000"), Value: value}, func(_ *eventlog.Record, err error) {
			if err != nil {
				t.Error(err)
			}
		})
	}
	for _, s := range seqs {
		put("gemello.events", fleetBody(s))
	}
	for _, n := range rows {
		put(fleetTopic(0), fmt.Appendf(nil, `{"deviceId":"fleet-00000","n":%d}`, n))
	}
	if err := a.Flush(context.Background()); err != nil {
		t.Fatal(err)
	}
	return log
}

func TestFleetVerdictFindsLostAndMiscountedMessages(t *testing.T) {
	for _, c := range []struct {
		name        string
		seqs, rows  []int64
		acked       int64
		lost, wrong string
	}{
		{name: "all there", seqs: []int64{1, 2, 3}, rows: []int64{2, 1}, acked: 3},
		{name: "sent again after a lost acknowledgement", seqs: []int64{1, 2, 2, 3}, rows: []int64{4}, acked: 3},
		{name: "stored, not acknowledged", seqs: []int64{1, 2}, rows: []int64{2}, acked: 1},
		{name: "one is missing", seqs: []int64{1, 3}, rows: []int64{2}, acked: 3, lost: "2 acknowledged"},
		{name: "counted twice", seqs: []int64{1, 2}, rows: []int64{3}, acked: 2, wrong: "1 of 1 pipelines"},
		{name: "not counted", seqs: []int64{1, 2}, rows: []int64{1}, acked: 2, wrong: "1 of 1 pipelines"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var out bytes.Buffer
			r := &fleetRun{FleetOptions: FleetOptions{Devices: 1, Pipelines: 1}, out: &out, patience: 1}
			d := &fleetDevice{run: r, client: mqttClient{id: "fleet-00000"}}
			d.acked.Store(c.acked)
			r.devices = []*fleetDevice{d}
			err := r.compare(t.Context(), fleetLog(t, slices.Clone(c.seqs), c.rows))
			switch {
			case c.lost == "" && c.wrong == "":
				if err != nil {
					t.Fatal(err)
				}
			case err == nil || !strings.Contains(err.Error(), c.lost) || !strings.Contains(err.Error(), c.wrong):
				t.Fatalf("got %v, want %q %q", err, c.lost, c.wrong)
			}
		})
	}
}
