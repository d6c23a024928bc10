package actors

import (
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/cluster/peers"
)

func TestWhatKeepsRequestsFromAnOwner(t *testing.T) {
	o := Outlook{Self: "a", Live: []Reach{
		{Process: "a-1", Node: "a", Member: true}, {Process: "b-1", Node: "b", Member: true},
		{Process: "heard-1", Node: "heard"}, {Process: "deaf-1", Node: "deaf", Member: true, NoLog: true},
	}}
	for _, c := range []struct {
		owner  string
		linked bool
		quiet  time.Duration
		want   string
	}{
		{"b-1", true, time.Second, ""},
		{"a-1", true, time.Minute, ""},
		{"", false, 0, PartitionNoOwner},
		{"b-1", false, 0, PartitionUnreachable},
		{"heard-1", false, 0, PartitionUnreachable},
		{"unheard-1", false, time.Second, PartitionUnreachable}, // it commits, so it is alive
		{"unheard-1", false, time.Minute, PartitionAbandoned},
		{"deaf-1", true, time.Minute, PartitionNoLog},
		{"b-1", true, time.Minute, PartitionStalled},
	} {
		if got := o.trouble(c.owner, c.linked, c.quiet); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestTheCopiesOfANodeWithoutTheLogDoNotCount(t *testing.T) {
	core := coreHolding{Core: "d", Kind: host.KindDevices, State: "running", Saved: -1}
	copied := coreHolding{Core: "d", Kind: host.KindDevices, State: "copying", Warm: true}
	v := &clusterView{owners: []string{"a-1"}, heirs: []string{""}, members: []memberView{
		{Member: peers.Member{Process: "a-1"}, holdings: &holdings{Cores: []coreHolding{core}}},
		{Member: peers.Member{Process: "b-1", NoLog: true}, holdings: &holdings{Cores: []coreHolding{copied}}},
	}}
	// Without the log's offsets, a take-over from the log cannot be estimated.
	if s := v.partition(0, nil); s.State != "running" || len(s.Copies) > 0 || s.TakeOver != nil {
		t.Errorf("%+v", s)
	}
}
