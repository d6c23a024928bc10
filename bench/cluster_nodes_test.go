package bench

import (
	"encoding/json"
	"slices"
	"testing"
)

func TestAPartitionIsSteadyWithItsCopies(t *testing.T) {
	for _, c := range []struct {
		text         string
		steady, home bool
	}{
		{`"state":"running","copies":[{"warm":true}]`, true, true},
		{`"state":"running","copies":[{"warm":false}]`, false, true},
		{`"state":"running","copies":[]`, false, true},
		{`"state":"recovering","copies":[{"warm":true}]`, false, true},
		{`"state":"running","copies":[{"warm":true}],"takeOver":{"from":"store"}`, false, true},
		{`"state":"running","copies":[{"warm":true}],"lag":{"devices":3}`, true, false},
		{`"state":"running","copies":[{"warm":true}],"move":{"to":"b","seconds":12}`, true, false},
		{`"state":"running","copies":[{"warm":true}],"move":{"to":"b","underWay":true}`, false, false},
	} {
		var p clusterPartition
		if err := json.Unmarshal([]byte(`{"takeOver":{"from":"copy"},`+c.text+"}"), &p); err != nil {
			t.Fatal(err)
		}
		if p.steady(1) != c.steady || p.atHome() != c.home {
			t.Errorf("%s: steady %t, at home %t", c.text, p.steady(1), p.atHome())
		}
	}
}

func TestOwnersAreFoundByTheirAddresses(t *testing.T) {
	h := &hubNodes{gossip: []string{"127.0.0.1:7946", "127.0.0.1:7948"}, nodes: make([]*Node, 2)}
	var s clusterStatus
	err := json.Unmarshal([]byte(`{"members":[{"process":"b-1","address":"127.0.0.1:7948"},{"process":"a-7","address":"127.0.0.1:7946"}],
		"partitions":[{"partition":0,"owner":"b-1"},{"partition":1,"owner":"a-7"},{"partition":2,"owner":"b-1"}]}`), &s)
	if err != nil {
		t.Fatal(err)
	}
	owners, err := h.owners(&s)
	if err != nil || !slices.Equal(owners, []int{1, 0, 1}) {
		t.Errorf("got %v, %v", owners, err)
	}
	if got := owned(owners, 1); !slices.Equal(got, []int32{0, 2}) {
		t.Errorf("node 2 has %v", got)
	}
	s.Partitions[1].Owner = "a-6"
	if _, err := h.owners(&s); err == nil {
		t.Error("an owner that is gone is taken for a node")
	}
}
