package api

import (
	"context"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

// Cluster shows the nodes of the hub. One that has the hub for itself is its only member.
type Cluster interface {
	Cluster(ctx context.Context) (ClusterStatus, error)
}

// Roster keeps the list of nodes that should be running.
type Roster interface {
	// ForgetNode removes a node that is gone. The error wraps ErrConflict if the node is running.
	ForgetNode(ctx context.Context, node string, a device.Audit) error
}

// ClusterStatus is what the nodes of a hub do, as the one that was asked sees it.
type ClusterStatus struct {
	Members    []ClusterMember    `json:"members"`
	Partitions []ClusterPartition `json:"partitions"`
	Absent     []AbsentNode       `json:"absent,omitempty"`
}

// AbsentNode is a node that should be among the members and is not.
type AbsentNode struct {
	Node    string    `json:"node"`
	Process string    `json:"process"` // its newest
	Address string    `json:"address,omitempty"`
	State   string    `json:"state"` // NodeGone or NodeCutOff
	Since   time.Time `json:"since"` // when the node that was asked noticed it
}

// The states of an absent node.
const (
	NodeGone   = "gone"    // it did not stop cleanly, and is heard neither directly nor through the log
	NodeCutOff = "cut off" // it is heard through the log only
)

// ClusterMember is a running process of a node.
type ClusterMember struct {
	Node    string `json:"node"`
	Process string `json:"process"`
	Address string `json:"address,omitempty"` // of the cluster; none when a node is alone
	Zone    string `json:"zone,omitempty"`
	Weight  int    `json:"weight"`
	Asked   bool   `json:"asked,omitempty"` // it gave this answer
	Leaving bool   `json:"leaving,omitempty"`
	Full    bool   `json:"diskFull,omitempty"`
	NoLog   bool   `json:"noLog,omitempty"`        // it has lost the log
	Aside   bool   `json:"steppedAside,omitempty"` // it serves nothing because of a network cut
	// NoAnswer says how the process failed to tell of itself; the numbers are zero then.
	NoAnswer    string  `json:"noAnswer,omitempty"`
	Partitions  []int32 `json:"partitions"`
	Copies      []int32 `json:"copies"`
	Links       int     `json:"links"`       // to other members, that are up
	Connections int     `json:"connections"` // of devices and modules
}

// ClusterPartition is a partition of the device log. Processes are named as in Members.
type ClusterPartition struct {
	Partition int32            `json:"partition"`
	Owner     string           `json:"owner,omitempty"` // process
	State     string           `json:"state"`
	Lag       ClusterLag       `json:"lag"`
	Copies    []ClusterCopy    `json:"copies"`
	Move      *ClusterMove     `json:"move,omitempty"`
	TakeOver  *ClusterTakeOver `json:"takeOver,omitempty"`
}

// ClusterLag counts records that are in the log and not yet applied.
type ClusterLag struct {
	Devices   int64 `json:"devices"`
	Pipelines int64 `json:"pipelines"` // of all their sources
}

// ClusterCopy is a copy of a partition.
type ClusterCopy struct {
	Process string `json:"process"`
	Warm    bool   `json:"warm"` // it could go on at once
}

// ClusterMove says where a partition moves.
type ClusterMove struct {
	To           string  `json:"to"`                     // process
	UnderWay     bool    `json:"underWay,omitempty"`     // the owner was asked for it
	Seconds      float64 `json:"seconds,omitempty"`      // until it is asked
	WaitsForCopy bool    `json:"waitsForCopy,omitempty"` // it is not asked before there is a warm copy
}

// ClusterTakeOver says what would follow if the owner died.
type ClusterTakeOver struct {
	Process  string  `json:"process"`            // that goes on; the owner when there is no other: a new start
	From     string  `json:"from"`               // copy, store or log
	StoreAge float64 `json:"storeAge,omitempty"` // seconds
	Records  int64   `json:"records"`            // to replay
	Seconds  float64 `json:"seconds"`            // until the partition answers
}

func (a *Admin) cluster(ctx context.Context, c *rest.Call) error {
	s, err := a.o.Cluster.Cluster(ctx)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(s))
}

func (a *Admin) forgetNode(ctx context.Context, c *rest.Call) error {
	if err := a.o.Roster.ForgetNode(ctx, c.Path[4], c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}
