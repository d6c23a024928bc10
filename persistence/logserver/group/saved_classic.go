package group

import (
	"encoding/json"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// savedClassic is a classic group in the generation in which its members last got
// their assignments.
type savedClassic struct {
	Kind         string        `json:"kind"`
	Generation   int32         `json:"generation"`
	ProtocolType string        `json:"protocolType"`
	Protocol     string        `json:"protocol"`
	Leader       string        `json:"leader"`
	Since        int64         `json:"since"` // ms
	Members      []savedMember `json:"members"`
}

type savedMember struct {
	ID           string  `json:"id"`
	Instance     *string `json:"instance,omitempty"`
	ClientID     string  `json:"clientId"`
	Host         string  `json:"host"`
	SessionMS    int64   `json:"sessionMs"`
	RebalanceMS  int64   `json:"rebalanceMs"`
	Subscription []byte  `json:"subscription"`
	Assignment   []byte  `json:"assignment"`
}

// save has the members stored as they are; they all have their assignments.
func (g *classic) save() {
	v := savedClassic{
		Kind: savedAsClassic, Generation: g.generation, ProtocolType: g.protocolType, Protocol: g.protocolName,
		Leader: g.leader, Since: g.entered.UnixMilli(),
	}
	for _, m := range g.members {
		v.Members = append(v.Members, savedMember{
			ID: m.id, Instance: m.instance, ClientID: m.clientID, Host: m.host,
			SessionMS: m.session.Milliseconds(), RebalanceMS: m.rebalance.Milliseconds(),
			Subscription: m.metadata(g.protocolName), Assignment: m.assignment,
		})
	}
	g.saved = true
	g.c.save(Key{Group: g.name}, v)
}

// unsave has the members forgotten, if any were stored.
func (g *classic) unsave() {
	if g.saved {
		g.saved = false
		g.c.save(Key{Group: g.name}, nil)
	}
}

func (g *classic) restore(now time.Time, saved []byte) error {
	var v savedClassic
	if err := json.Unmarshal(saved, &v); err != nil {
		return err
	}
	if len(v.Members) == 0 {
		return errors.New("the saved consumer group is invalid, because it has no members")
	}
	g.state, g.entered, g.saved = stable, time.UnixMilli(v.Since), true
	g.generation, g.protocolType, g.protocolName = v.Generation, v.ProtocolType, v.Protocol
	for _, m := range v.Members {
		// What else the member speaks it says when it joins again.
		g.add(&member{
			id: m.ID, instance: m.Instance, clientID: m.ClientID, host: m.Host,
			session: time.Duration(m.SessionMS) * time.Millisecond, rebalance: time.Duration(m.RebalanceMS) * time.Millisecond,
			protocols:  []kmsg.JoinGroupRequestProtocol{{Name: v.Protocol, Metadata: m.Subscription}},
			assignment: m.Assignment,
		})
		g.touch(g.byID[m.ID], now)
	}
	if g.byID[v.Leader] != nil {
		g.leader = v.Leader
	}
	g.topics = g.subscriptions()
	g.c.last = max(g.c.last, g.generation)
	return nil
}
