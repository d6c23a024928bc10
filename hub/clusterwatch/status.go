package clusterwatch

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/outage"
)

// View shows the nodes of the hub in the form of the admin API.
type View struct {
	Node  *actors.Node
	Watch *Watch
}

var (
	_ api.Cluster = View{}
	_ api.Roster  = View{}
)

func (a View) ForgetNode(ctx context.Context, node string, audit device.Audit) error {
	if a.Watch.Report().NoLog() {
		return fmt.Errorf("%w; retry when the log is available, or send the request to another node%.0w", outage.ErrUnreachable, device.ErrUnavailable)
	}
	err := a.Node.ForgetNode(ctx, node, audit)
	if errors.Is(err, actors.ErrNodeRuns) {
		return fmt.Errorf("%w: %w", api.ErrConflict, err)
	}
	if err == nil {
		a.Watch.forget(node)
	}
	return err
}

func (a View) Cluster(ctx context.Context) (api.ClusterStatus, error) {
	s, report := a.Node.ClusterStatus(ctx), a.Watch.Report()
	out := api.ClusterStatus{Absent: report.Absent()}
	for i := range s.Members {
		m := &s.Members[i]
		out.Members = append(out.Members, api.ClusterMember{
			Node: m.Node, Process: m.Process, Address: m.Gossip, Zone: m.Zone, Weight: m.Weight,
			Asked: m.Self, Leaving: m.Leaving, Full: m.Full, NoAnswer: m.Silent,
			NoLog: m.NoLog || m.Self && report.NoLog(), Aside: m.Aside,
			Partitions: listOf(m.Owns), Copies: listOf(m.Copies), Links: m.Reaches, Connections: m.Connections,
		})
	}
	for i := range s.Partitions {
		p := apiPartition(&s.Partitions[i])
		if p.Owner == "" && report.partitions[p.Partition].Trouble == actors.PartitionNoOwner {
			p.State = actors.PartitionNoOwner // for too long to be a move
		}
		out.Partitions = append(out.Partitions, p)
	}
	return out, nil
}

func apiPartition(p *actors.PartitionStatus) api.ClusterPartition {
	out := api.ClusterPartition{
		Partition: p.Partition, Owner: p.Owner, State: p.State,
		Lag: api.ClusterLag{Devices: p.DevicesLag, Pipelines: p.PipelinesLag}, Copies: []api.ClusterCopy{},
	}
	for _, c := range p.Copies {
		out.Copies = append(out.Copies, api.ClusterCopy(c))
	}
	if m := p.Move; m != nil {
		out.Move = &api.ClusterMove{To: m.To, UnderWay: m.Asked, Seconds: tenths(m.In.Seconds()), WaitsForCopy: m.Cold}
	}
	if t := p.TakeOver; t != nil {
		out.TakeOver = &api.ClusterTakeOver{
			Process: t.Process, From: t.From, StoreAge: t.Age.Round(time.Second).Seconds(), Records: t.Records, Seconds: tenths(t.Seconds),
		}
	}
	return out
}

// tenths rounds seconds that are an estimate.
func tenths(seconds float64) float64 { return math.Round(seconds*10) / 10 }

// listOf returns a list that is [] in JSON when it is empty.
func listOf(l []int32) []int32 {
	if l == nil {
		return []int32{}
	}
	return l
}

// Members are the nodes in the status of one that has others.
func Members(node *actors.Node) []api.MemberStatus {
	all := node.Members()
	if len(all) < 2 {
		return nil
	}
	list := make([]api.MemberStatus, len(all))
	for i := range all {
		m := &all[i]
		list[i] = api.MemberStatus{Node: m.Node, Address: m.Gossip, State: memberState(m.NoLog, m.Aside), Partitions: listOf(m.Owns)}
		if m.Leaving {
			list[i].State = "leaving"
		}
	}
	return list
}
