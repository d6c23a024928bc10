package group

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// savedConsumer is a consumer group without its members.
type savedConsumer struct {
	Kind        string                `json:"kind"`
	Epoch       int32                 `json:"epoch"`
	TargetEpoch int32                 `json:"targetEpoch"`
	Assignor    string                `json:"assignor"`
	Topics      map[string]savedTopic `json:"topics"`
}

type savedTopic struct {
	ID         string `json:"id"`
	Partitions int32  `json:"partitions"`
}

// savedConsumerMember is a member of a consumer group, by its id.
type savedConsumerMember struct {
	ClientID    string          `json:"clientId"`
	Host        string          `json:"host"`
	Instance    *string         `json:"instance,omitempty"`
	Rack        *string         `json:"rack,omitempty"`
	RebalanceMS int64           `json:"rebalanceMs"`
	Topics      []string        `json:"topics,omitempty"`
	Pattern     string          `json:"pattern,omitempty"`
	Assignor    string          `json:"assignor,omitempty"`
	Epoch       int32           `json:"epoch"`
	Previous    int32           `json:"previous"`
	Progress    progress        `json:"progress"`
	Assigned    savedPartitions `json:"assigned,omitempty"`
	Revoking    savedPartitions `json:"revoking,omitempty"`
	Target      savedPartitions `json:"target,omitempty"`

	Classic *savedClassicSide `json:"classic,omitempty"`
}

// savedClassicSide is of a member that speaks the classic protocol.
type savedClassicSide struct {
	SessionMS int64           `json:"sessionMs"`
	Protocol  string          `json:"protocol"`
	Protocols []savedProtocol `json:"protocols"`
}

type savedProtocol struct {
	Name         string `json:"name"`
	Subscription []byte `json:"subscription"`
}

func (s *classicSide) saved() *savedClassicSide {
	if s == nil {
		return nil
	}
	v := &savedClassicSide{SessionMS: s.session.Milliseconds(), Protocol: s.protocol}
	for _, p := range s.protocols {
		v.Protocols = append(v.Protocols, savedProtocol{p.Name, p.Metadata})
	}
	return v
}

func (v *savedClassicSide) restore() *classicSide {
	if v == nil {
		return nil
	}
	s := &classicSide{session: time.Duration(v.SessionMS) * time.Millisecond, protocol: v.Protocol}
	for _, p := range v.Protocols {
		s.protocols = append(s.protocols, kmsg.JoinGroupRequestProtocol{Name: p.Name, Metadata: p.Subscription})
	}
	return s
}

// savedPartitions are the numbers of partitions by the ids of their topics.
type savedPartitions map[string][]int32

func (p partitions) saved() savedPartitions {
	out := make(savedPartitions)
	for _, x := range p.sorted() {
		id := hex.EncodeToString(x.topic[:])
		out[id] = append(out[id], x.index)
	}
	return out
}

func (s savedPartitions) restore() (partitions, error) {
	out := make(partitions)
	for name, list := range s {
		id, err := parseTopicID(name)
		if err != nil {
			return nil, err
		}
		for _, i := range list {
			out[partition{id, i}] = struct{}{}
		}
	}
	return out, nil
}

func parseTopicID(s string) (id [16]byte, err error) {
	b, err := hex.DecodeString(s)
	if err != nil || len(b) != len(id) {
		return id, fmt.Errorf("%q is not a valid topic ID", s)
	}
	return [16]byte(b), nil
}

// save has stored what changed since the last call.
func (g *consumer) save() {
	if len(g.members) == 0 {
		g.unsave()
		return
	}
	if !g.saved || g.epoch != g.savedEpoch || g.targetEpoch != g.savedTarget {
		g.saved, g.savedEpoch, g.savedTarget = true, g.epoch, g.targetEpoch
		v := savedConsumer{Kind: savedAsConsumer, Epoch: g.epoch, TargetEpoch: g.targetEpoch, Assignor: g.assignor, Topics: make(map[string]savedTopic)}
		for name, t := range g.topics {
			v.Topics[name] = savedTopic{hex.EncodeToString(t.id[:]), t.partitions}
		}
		g.c.save(Key{Group: g.name}, v)
	}
	for _, m := range g.changed {
		if g.members[m.id] == m && m.changed {
			g.saveMember(m)
		}
		m.changed = false
	}
	g.changed = g.changed[:0]
}

// change notes that the member differs from what is stored.
func (g *consumer) change(m *consumerMember) {
	if !m.changed {
		m.changed = true
		g.changed = append(g.changed, m)
	}
}

func (g *consumer) saveMember(m *consumerMember) {
	m.saved = true
	g.c.save(Key{g.name, m.id}, savedConsumerMember{
		ClientID: m.clientID, Host: m.host, Instance: m.instance, Rack: m.rack, RebalanceMS: m.rebalance.Milliseconds(),
		Topics: m.topics, Pattern: m.pattern, Assignor: m.assignor,
		Epoch: m.epoch, Previous: m.previous, Progress: m.progress,
		Assigned: m.assigned.saved(), Revoking: m.revoking.saved(), Target: g.target[m.id].saved(),
		Classic: m.classic.saved(),
	})
}

// unsaveMember has a member forgotten by an id that it has no more.
func (g *consumer) unsaveMember(m *consumerMember) {
	if m.saved {
		m.saved = false
		g.c.save(Key{g.name, m.id}, nil)
	}
}

// unsave has a group forgotten whose members are.
func (g *consumer) unsave() {
	if g.saved {
		g.saved = false
		g.c.save(Key{Group: g.name}, nil)
	}
}

func (g *consumer) restore(now time.Time, saved map[string][]byte) error {
	var v savedConsumer
	if err := json.Unmarshal(saved[""], &v); err != nil {
		return err
	}
	if len(saved) == 1 {
		return errors.New("the saved consumer group is invalid, because it has no members")
	}
	g.epoch, g.targetEpoch, g.assignor = v.Epoch, v.TargetEpoch, v.Assignor
	g.saved, g.savedEpoch, g.savedTarget = true, v.Epoch, v.TargetEpoch
	for name, t := range v.Topics {
		id, err := parseTopicID(t.ID)
		if err != nil {
			return err
		}
		g.topics[name] = topicInfo{id, t.Partitions}
	}
	for _, id := range sortedKeys(saved) {
		if id == "" {
			continue
		}
		if err := g.restoreMember(now, id, saved[id]); err != nil {
			return fmt.Errorf("cannot restore the consumer group member %s: %w", id, err)
		}
	}
	for _, m := range g.members {
		g.c.charge(g.name, m.cost)
	}
	return nil
}

func (g *consumer) restoreMember(now time.Time, id string, saved []byte) error {
	var v savedConsumerMember
	if err := json.Unmarshal(saved, &v); err != nil {
		return err
	}
	m := &consumerMember{
		id: id, clientID: v.ClientID, host: v.Host, instance: v.Instance, rack: v.Rack,
		rebalance: time.Duration(v.RebalanceMS) * time.Millisecond,
		topics:    v.Topics, pattern: v.Pattern, assignor: v.Assignor,
		epoch: v.Epoch, previous: v.Previous, progress: v.Progress,
		saved: true, classic: v.Classic.restore(),
	}
	if m.pattern != "" {
		m.regex = compile(m.pattern)
	}
	m.cost = subscriptionCost(id, m.topics, m.pattern) + m.classic.cost()
	var errs [3]error
	m.assigned, errs[0] = v.Assigned.restore()
	m.revoking, errs[1] = v.Revoking.restore()
	g.target[id], errs[2] = v.Target.restore()
	if err := errors.Join(errs[:]...); err != nil {
		return err
	}
	g.touch(m, now)
	if m.progress == unrevoked {
		m.revokeBy = g.wake(now.Add(m.rebalance))
	}
	g.members[id] = m
	if m.instance != nil {
		g.static[*m.instance] = m
	}
	g.own(m)
	return nil
}
