package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/gemello/gemello/api/rest"
)

// topHolders is how many holders of each pool a report names.
const topHolders = 10

// PoolList is the response of GET /api/v1/pools.
type PoolList struct {
	Pools        []Pool   `json:"pools"`
	MissingNodes []string `json:"missingNodes,omitempty"`
}

// Pool is the state of a limit that the callers of one node share.
type Pool struct {
	Node        string       `json:"node"`
	Name        string       `json:"name"`
	Description string       `json:"description"`
	Unit        string       `json:"unit"` // "items" or "bytes"
	Size        int64        `json:"size"`
	Reserved    int64        `json:"reserved"`
	Used        int64        `json:"used"`
	Waiting     int          `json:"waiting"`
	Refused     uint64       `json:"refused"`
	HolderCount int          `json:"holderCount"`
	Holders     []PoolHolder `json:"holders"` // those with the most places, largest first
}

// PoolHolder is a caller and the number of its places.
type PoolHolder struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	Used int64  `json:"used"`
}

// ownPools returns the pools of this node.
func (a *Admin) ownPools() []Pool {
	pools := []Pool{}
	for _, u := range a.o.Pools.Usage(topHolders) {
		p := Pool{
			Node: a.o.Node, Name: u.Name, Description: u.What, Unit: "items", Size: u.Size, Reserved: u.Reserved,
			Used: u.Used, Waiting: u.Waiting, Refused: u.Refused, HolderCount: u.Holders, Holders: []PoolHolder{},
		}
		if u.Bytes {
			p.Unit = "bytes"
		}
		for _, h := range u.Top {
			p.Holders = append(p.Holders, PoolHolder{string(h.Holder.Kind), h.Holder.Name, h.Places})
		}
		pools = append(pools, p)
	}
	return pools
}

func (a *Admin) listPools(ctx context.Context, c *rest.Call) error {
	cluster, err := isClusterScope(c.R.URL.Query().Get("scope"))
	if err != nil {
		return err
	}
	list := PoolList{Pools: a.ownPools()}
	if cluster {
		list.MissingNodes, err = mergeReports(ctx, a.o.Peers, poolsCall, reportRequest{Pools: true}, func(other []Pool) { list.Pools = append(list.Pools, other...) })
		if err != nil {
			return err
		}
		slices.SortFunc(list.Pools, func(a, b Pool) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node)) })
	}
	return c.Reply(http.StatusOK, rest.Marshal(list))
}
