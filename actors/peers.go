package actors

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/actors/queries"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/routing"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/cluster/peers"
)

// Peers are the other processes of the hub; *peers.Peers is one.
type Peers interface {
	View() peers.View
	Linked() []string
	FailureTimeout() time.Duration
	Subscribe(func(peers.View)) (cancel func())
	Update(func(*peers.Member)) error
	Request(ctx context.Context, process string, m peers.Message) ([]byte, error)
	Send(process string, m peers.Message) error
	Stop(ctx context.Context) error
}

// PeerNeeds are what a node gives to the members that it joins.
type PeerNeeds struct {
	Hub    string // id
	Self   peers.Member
	Known  func() []string // addresses that members have told the settings
	Handle func(*peers.Incoming)
	Link   func(process string, up bool)
}

// errNotOwner: a message came to a process that does not have the partition.
var errNotOwner = errors.New("the request reached the wrong node, because another node owns the partition with the requested data; try again")

// askProcess sends a message to another process and returns its answer.
func (n *Node) askProcess(ctx context.Context, process string, p int32, claim int64, m any) (any, error) {
	body, err := n.codec.Encode(m)
	if err != nil {
		return nil, err
	}
	b, err := n.peers.Request(ctx, process, peers.Message{Partition: p, Claim: claim, Body: body})
	if err != nil {
		return nil, err
	}
	answer, err := n.codec.Decode(b)
	if err != nil {
		return nil, err
	}
	if r, ok := answer.(*refusal); ok {
		if r.Moved {
			return nil, errNotOwner
		}
		return nil, n.codec.Unpack(r.Err)
	}
	return answer, nil
}

// tellProcess sends a message to another process, which gives no answer.
func (n *Node) tellProcess(process string, p int32, claim int64, m any) error {
	body, err := n.codec.Encode(m)
	if err != nil {
		return err
	}
	return n.peers.Send(process, peers.Message{Partition: p, Claim: claim, Body: body})
}

// postProcess is tellProcess for a message that waits while the link is busy.
func (n *Node) postProcess(process string, p int32, claim int64, m any) error {
	body, err := n.codec.Encode(m)
	if err != nil {
		return err
	}
	return n.backlogs.post(process, peers.Message{Partition: p, Claim: claim, Body: body})
}

// handle takes a message of another process. Those that need no answer are handled in
// their order; none blocks.
func (n *Node) handle(in *peers.Incoming) {
	m, err := n.codec.Decode(in.Body)
	if err != nil {
		n.logger.Warn("cannot decode a message from another node; check that all nodes run the same version", "process", in.From, "err", err)
		n.respond(in, nil, err)
		return
	}
	if in.IsRequest() {
		go func() {
			ctx, cancel := context.WithTimeout(n.ctx, deviceactor.MaxMethodTime)
			defer cancel()
			answer, err := n.answerPeer(ctx, in, m)
			n.respond(in, answer, err)
		}()
		return
	}
	switch m := m.(type) {
	case *deviceactor.ToActor:
		if !n.owners.Here(in.Partition) {
			_ = n.tellProcess(in.From, in.Partition, 0, &moved{}) // a broken link says it as well
			return
		}
		n.devices.TellActor(m)
	case *takePartition:
		n.owners.takenBy(in.Partition, in.From)
	case *moved:
		n.AnnounceSessions(in.Partition)
	case *deviceactor.ToSession:
		if !n.owners.outdated(in) {
			n.devices.TellConnection(m)
		}
	default:
		if !n.TakeReplies(m) {
			n.logger.Warn("another node sent a request as a one-way message; ignoring it; check that all nodes run the same version", "process", in.From, "type", fmt.Sprintf("%T", m))
		}
	}
}

func (n *Node) answerPeer(ctx context.Context, in *peers.Incoming, m any) (any, error) {
	switch m := m.(type) {
	case *releasePartition:
		return &done{}, n.owners.release(in.Partition)
	case *rescuePartition:
		return &done{}, n.owners.rescue(in.Partition)
	case *getHoldings:
		return n.holdings(ctx, m.Next), nil
	case *getReport:
		return n.ownReport(m)
	case *eventReaders:
		return n.readers.meet(m), nil
	case *endUplinks:
		return n.endUplinksHere(ctx, m), nil
	}
	if !n.owners.Here(in.Partition) {
		return nil, errNotOwner
	}
	return n.answer(ctx, in.Partition, m)
}

// respond answers a request of another process.
func (n *Node) respond(in *peers.Incoming, answer any, err error) {
	if !in.IsRequest() {
		return
	}
	var b []byte
	if err == nil {
		b, err = n.codec.Encode(answer)
	}
	if err != nil {
		b, _ = n.codec.Encode(&refusal{errors.Is(err, errNotOwner), n.codec.Pack(err)})
	}
	in.Answer(b)
}

// answer serves a message about a partition that this process has.
func (n *Node) answer(ctx context.Context, p int32, m any) (any, error) {
	switch m := m.(type) {
	case *deviceactor.ToActor:
		return n.devices.AskActor(ctx, m)
	case *deviceactor.Announcement:
		return &done{}, n.devices.ResumeSessions(ctx, p, m)
	case *getReport:
		return n.ownReport(m)
	case queries.LiveMessage:
		return n.Live.Answer(ctx, m)
	case routing.RouterMessage:
		return n.Router.Answer(ctx, m)
	case streams.Message:
		return n.Runner.Answer(ctx, m)
	}
	return n.Registry.Answer(ctx, p, m)
}

// outdated reports whether a message came from an earlier owner of a partition.
func (o *owners) outdated(in *peers.Incoming) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.table.Outdated(in.Partition, in.From, in.Claim)
}

// Answers that can't be sent are sent again for as long as a link takes to come back.
const (
	replyRetry    = 100 * time.Millisecond
	maxReplyTries = 50
	maxReplyWaits = 1000 // messages that wait at a time
)

// forwardReplies sends answers of a core to the process that has asked.
func (n *Node) forwardReplies(process string, p int32, m any) { n.sendReplies(process, p, m, 0) }

func (n *Node) sendReplies(process string, p int32, m any, tries int) {
	err := n.tellProcess(process, p, 0, m)
	if tries > 0 {
		n.replyWaits.Add(-1)
	}
	if err == nil {
		return
	}
	if tries < maxReplyTries && n.owners.Live(process) {
		if n.replyWaits.Add(1) <= maxReplyWaits {
			time.AfterFunc(replyRetry, func() { n.sendReplies(process, p, m, tries+1) })
			return
		}
		n.replyWaits.Add(-1)
	}
	n.logger.Debug("cannot send replies to another node", "process", process, "partition", p, "err", err)
	n.CountRefused()
}

// linked is told that a link to another process was made or broke. What was on its way may
// be lost, so that the owner of partitions is told about sessions again, and asked how far
// it has come with them.
func (n *Node) linked(process string, up bool) {
	n.links.set(process, up)
	if !up {
		return
	}
	go n.showAllReaders(process)
	for p := range n.options.Partitions {
		if owner, _ := n.owners.ownerNow(p); owner == process {
			n.AnnounceSessions(p)
			go func() {
				ctx, cancel := context.WithTimeout(n.ctx, registry.RequestTimeout)
				defer cancel()
				n.LinkMade(ctx, p)
			}()
		}
	}
}
