package torture

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/internal/pause"
)

// sessionFor is how long a group waits for a member that is silent, and for its
// members to join again.
const sessionFor = 6 * time.Second

// member is one of a classic group, by hand and one request after the other, so
// that what it commits is never older than what it knows of the group.
type member struct {
	cl         *kgo.Client
	group      string
	topic      string
	id         string
	generation int32
}

// join becomes a member of the next generation and returns the partitions that
// it is given. It asks again until ctx ends.
func (m *member) join(ctx context.Context) ([]int32, error) {
	for {
		mine, err := m.tryJoin(ctx)
		switch {
		case err == nil:
			return mine, nil
		case errors.Is(err, kerr.UnknownMemberID):
			m.id = ""
		case errors.Is(err, kerr.MemberIDRequired), errors.Is(err, kerr.RebalanceInProgress), errors.Is(err, kerr.IllegalGeneration):
		default:
			return nil, fmt.Errorf("join %s: %w", m.group, err)
		}
	}
}

func (m *member) tryJoin(ctx context.Context) ([]int32, error) {
	req := kmsg.NewPtrJoinGroupRequest()
	req.Group, req.MemberID, req.ProtocolType = m.group, m.id, "consumer"
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = int32(sessionFor.Milliseconds()), int32(sessionFor.Milliseconds())
	wants := kmsg.NewConsumerMemberMetadata()
	wants.Topics = []string{m.topic}
	protocol := kmsg.NewJoinGroupRequestProtocol()
	protocol.Name, protocol.Metadata = "range", wants.AppendTo(nil)
	req.Protocols = append(req.Protocols, protocol)
	joined, err := req.RequestWith(ctx, m.cl)
	if err != nil {
		return nil, err
	}
	if joined.MemberID != "" {
		m.id = joined.MemberID
	}
	if err := kerr.ErrorForCode(joined.ErrorCode); err != nil {
		return nil, err
	}
	m.generation = joined.Generation

	sync := kmsg.NewPtrSyncGroupRequest()
	sync.Group, sync.MemberID, sync.Generation = m.group, m.id, m.generation
	sync.ProtocolType, sync.Protocol = &req.ProtocolType, &protocol.Name
	if joined.LeaderID == m.id {
		sync.GroupAssignment = m.assign(joined.Members)
	}
	synced, err := sync.RequestWith(ctx, m.cl)
	if err == nil {
		err = kerr.ErrorForCode(synced.ErrorCode)
	}
	if err != nil {
		return nil, err
	}
	got := kmsg.NewConsumerMemberAssignment()
	if err := got.ReadFrom(synced.MemberAssignment); err != nil {
		return nil, fmt.Errorf("assignment of %s: %w", m.id, err)
	}
	var mine []int32
	for _, t := range got.Topics {
		mine = append(mine, t.Partitions...)
	}
	return mine, nil
}

// assign deals the partitions out, to others in each generation.
func (m *member) assign(members []kmsg.JoinGroupResponseMember) []kmsg.SyncGroupRequestGroupAssignment {
	ids := make([]string, 0, len(members))
	for _, o := range members {
		ids = append(ids, o.MemberID)
	}
	slices.Sort(ids)
	var out []kmsg.SyncGroupRequestGroupAssignment
	for i, id := range ids {
		t := kmsg.NewConsumerMemberAssignmentTopic()
		t.Topic = m.topic
		for p := range int32(partitions) {
			if int(p+m.generation)%len(ids) == i {
				t.Partitions = append(t.Partitions, p)
			}
		}
		a := kmsg.NewConsumerMemberAssignment()
		a.Topics = append(a.Topics, t)
		g := kmsg.NewSyncGroupRequestGroupAssignment()
		g.MemberID, g.MemberAssignment = id, a.AppendTo(nil)
		out = append(out, g)
	}
	return out
}

// stays reports whether the member's generation is still the group's.
func (m *member) stays(ctx context.Context) (bool, error) {
	req := kmsg.NewPtrHeartbeatRequest()
	req.Group, req.MemberID, req.Generation = m.group, m.id, m.generation
	resp, err := req.RequestWith(ctx, m.cl)
	return err == nil && resp.ErrorCode == 0, err
}

// leave tells the group that the member is gone. What it knows stays.
func (m *member) leave(ctx context.Context) error {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group, req.MemberID = m.group, m.id
	who := kmsg.NewLeaveGroupRequestMember()
	who.MemberID = m.id
	req.Members = append(req.Members, who)
	resp, err := req.RequestWith(ctx, m.cl)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.ErrorCode)
}

// committed returns where the group is in partitions of the topic, 0 where it has
// not begun. It waits for offsets that hang on an open transaction.
func (m *member) committed(ctx context.Context, parts []int32) (map[int32]int64, error) {
	req := kmsg.NewPtrOffsetFetchRequest()
	req.Group, req.RequireStable = m.group, true
	t := kmsg.NewOffsetFetchRequestTopic()
	t.Topic, t.Partitions = m.topic, parts
	req.Topics = append(req.Topics, t)
	g := kmsg.NewOffsetFetchRequestGroup()
	g.Group = m.group
	gt := kmsg.NewOffsetFetchRequestGroupTopic()
	gt.Topic, gt.Partitions = m.topic, parts
	g.Topics = append(g.Topics, gt)
	req.Groups = append(req.Groups, g)
	for {
		resp, err := req.RequestWith(ctx, m.cl)
		if err != nil {
			return nil, err
		}
		at, err := offsetsOf(resp)
		if !errors.Is(err, kerr.UnstableOffsetCommit) {
			return at, err
		}
		if !pause.For(ctx, 5*time.Millisecond) {
			return nil, fmt.Errorf("offsets of %s: %w: %w", m.group, err, ctx.Err())
		}
	}
}

func offsetsOf(resp *kmsg.OffsetFetchResponse) (map[int32]int64, error) {
	at := map[int32]int64{}
	for _, g := range resp.Groups {
		if err := kerr.ErrorForCode(g.ErrorCode); err != nil {
			return nil, err
		}
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
					return nil, err
				}
				at[p.Partition] = max(0, p.Offset)
			}
		}
	}
	return at, nil
}

// commit adds offsets to the open transaction of the member's client.
func (m *member) commit(ctx context.Context, txnID string, next map[int32]int64) error {
	id, epoch, err := m.cl.ProducerID(ctx)
	if err != nil {
		return err
	}
	req := kmsg.NewPtrTxnOffsetCommitRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = txnID, id, epoch
	req.Group, req.MemberID, req.Generation = m.group, m.id, m.generation
	t := kmsg.NewTxnOffsetCommitRequestTopic()
	t.Topic = m.topic
	for p, o := range next {
		rp := kmsg.NewTxnOffsetCommitRequestTopicPartition()
		rp.Partition, rp.Offset = p, o
		t.Partitions = append(t.Partitions, rp)
	}
	req.Topics = append(req.Topics, t)
	resp, err := req.RequestWith(ctx, m.cl)
	if err != nil {
		return err
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return fmt.Errorf("%s/%d: %w", t.Topic, p.Partition, err)
			}
		}
	}
	return nil
}
