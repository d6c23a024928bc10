package demo

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

func TestOwnersAreToldInWords(t *testing.T) {
	o := newDemoOwners("gemello")
	commit := func(core, process string) {
		o.committed(&eventlog.Record{Value: recovery.AppendCheckpoint(nil, &recovery.Checkpoint{Core: core, Node: process})})
	}
	tell := func(want ...string) {
		t.Helper()
		if got := o.tell(); strings.Join(got, "|") != strings.Join(want, "|") {
			t.Errorf("%q, want %q", got, want)
		}
	}
	for _, core := range []string{"gemello.d.2", "gemello.d.0", "gemello.d.10", "gemello.p.gemello.device-log.1", "gemello.d.0"} {
		commit(core, "a-01")
	}
	tell("Node a now owns partitions 0, 2, 10.")
	commit("gemello.d.2", "a-01")
	tell()
	commit("gemello.d.2", "b-01")
	commit("gemello.d.0", "b-01")
	commit("gemello.d.0", "c-01")
	tell("Node b now owns partition 2.", "Node c now owns partition 0.")
	commit("gemello.d.0", "c-02") // another process of the same node
	tell("Node c now owns partition 0.")
	o.committed(&eventlog.Record{Value: []byte("x")})
	tell()
}

func TestSilenceIsTheLongestOfAnyDevice(t *testing.T) {
	var s demoSilence
	at := func(sec int) time.Time { return time.Unix(int64(sec), 0) }
	s.row("d1", at(0))
	s.row("d2", at(1))
	span := s.begin()
	if longest, devices := s.begin().end(at(2)); longest != 2*time.Second || devices != 2 {
		t.Errorf("%v of %d devices", longest, devices)
	}
	s.row("d1", at(4))
	s.row("d1", at(5))
	s.row("d2", at(5))
	if longest, _ := span.end(at(6)); longest != 4*time.Second {
		t.Errorf("%v, want the 4 s of each", longest)
	}
	if len(s.spans) != 0 {
		t.Errorf("%d spans are kept", len(s.spans))
	}
}

func TestDemoNodesTakeConsecutiveMetricsPorts(t *testing.T) {
	for _, c := range []struct {
		first           string
		index, lastPort int
		want            string
	}{
		{"127.0.0.1:7081", 0, 0, "127.0.0.1:7081"},
		{":7081", 2, 0, ":7083"},
		{"[::1]:0", 1, 0, "[::1]:0"},
		{":65535", 1, 0, ":0"},
		{":7081", 1, 40123, ":40123"},
	} {
		if got := metricsAddress(c.first, c.index, c.lastPort); got != c.want {
			t.Errorf("metricsAddress(%q, %d, %d) = %q, want %q", c.first, c.index, c.lastPort, got, c.want)
		}
	}
}
