package actors_test

import (
	"testing"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

func TestVerdictsOnRequestsOfEarlierReleasesAreReplayed(t *testing.T) {
	c := newCaller(t)
	defer c.stop()
	appender, err := c.log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer appender.Close()
	var requests []device.LoggedRequest
	for range 2 {
		r := registry.ControlRecord(eventlog.NamesOf("hub").DeviceLog, device.KindDelete, called, nil, nil)
		done := make(chan error, 1)
		appender.Append(t.Context(), r, func(_ *eventlog.Record, err error) { done <- err })
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		requests = append(requests, device.LoggedRequest{Offset: r.Offset})
	}
	got := c.node.Verdicts(t.Context(), c.node.PartitionOf(called), requests)
	for i, want := range []device.Verdict{{Known: true}, {Known: true, Refused: device.Ref{Device: called}.NotFound().Error()}} {
		if got[requests[i].Offset] != want {
			t.Errorf("deletion %d: %+v, want %+v", i+1, got[requests[i].Offset], want)
		}
	}
}
