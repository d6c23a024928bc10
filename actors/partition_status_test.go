package actors

import (
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/cluster/peers"
)

func TestATakeOverGoesOnFromTheWorstThatTheHeirHas(t *testing.T) {
	owned := func(kind string) coreHolding {
		return coreHolding{Core: kind, Kind: kind, State: "running", Committed: 1000, Lag: 10, Rewind: 400, Saved: 900}
	}
	warm := func(kind string) coreHolding {
		return coreHolding{Core: kind, Kind: kind, State: "copying", Warm: true, Saved: 100}
	}
	stored := func(kind string) coreHolding {
		return coreHolding{Core: kind, Kind: kind, State: "elsewhere", Saved: 200, Age: time.Minute}
	}
	lost := func(kind string) coreHolding {
		return coreHolding{Core: kind, Kind: kind, State: "elsewhere", Saved: -1}
	}
	d, p := host.KindDevices, host.KindPipelines
	for _, tc := range []struct {
		name    string
		heir    []coreHolding
		from    string
		records int64
	}{
		{"copies", []coreHolding{warm(d), warm(p)}, FromCopy, 20},
		{"a copy and a store", []coreHolding{warm(d), stored(p)}, FromStore, 820},
		{"stores", []coreHolding{stored(d), stored(p)}, FromStore, 1620},
		{"a store and nothing", []coreHolding{stored(d), lost(p)}, FromLog, 1420},
		{"nothing", []coreHolding{lost(d)}, FromLog, 5 + 2*600 + 20},
	} {
		v := &clusterView{owners: []string{"a-1"}, heirs: []string{"b-1"}, members: []memberView{
			{Member: peers.Member{Process: "a-1", Node: "a"}, holdings: &holdings{Cores: []coreHolding{owned(d), owned(p)}}},
			{Member: peers.Member{Process: "b-1", Node: "b"}, holdings: &holdings{Speed: 100, Cores: tc.heir}},
		}}
		s := v.partition(0, func(int32) int64 { return 5 })
		if o := s.TakeOver; s.State != "running" || s.DevicesLag != 10 || s.PipelinesLag != 10 ||
			o.Process != "b-1" || o.From != tc.from || o.Records != tc.records || o.Seconds != 2+float64(tc.records)/100 {
			t.Errorf("%s: %+v, %+v", tc.name, s, o)
		}
		v.heirs[0] = ""
		if o := v.partition(0, nil).TakeOver; o.Process != "a-1" || o.From != FromStore || o.Records != 220 {
			t.Errorf("the owner started again: %+v", o)
		}
		v.members[0].holdings = nil
		if s := v.partition(0, nil); s.State != "unknown" || s.TakeOver != nil {
			t.Errorf("an owner without an answer: %+v", s)
		}
	}
}
