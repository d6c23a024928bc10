package registry

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
)

// replies are the answers of a core to the requests of another process.
type replies struct{ List []sentReply }

// sentReply is a reply with an error that can be sent.
type sentReply struct {
	numberedReply
	Failure *wire.Error `cbor:"13,keyasint,omitempty"`
}

// numberedReply is a partition.Reply whose members travel under numbers, and only if they
// are set: each record of the device log may bring one, and most of it is empty.
type numberedReply struct {
	Request  string            `cbor:"1,keyasint,omitempty"`
	Document *device.Document  `cbor:"2,keyasint,omitempty"`
	Version  int64             `cbor:"3,keyasint,omitempty"`
	Next     int64             `cbor:"4,keyasint,omitempty"`
	Err      error             `cbor:"-"`
	Offset   int64             `cbor:"5,keyasint,omitempty"`
	Commands []device.Delivery `cbor:"6,keyasint,omitempty"`
	Job      *device.Job       `cbor:"7,keyasint,omitempty"`
	Part     *device.JobPart   `cbor:"8,keyasint,omitempty"`
	Row      *device.JobRow    `cbor:"9,keyasint,omitempty"`
	Changed  bool              `cbor:"10,keyasint,omitempty"`

	Campaign     *campaign.Campaign `cbor:"16,keyasint,omitempty"`
	CampaignPart *campaign.Part     `cbor:"17,keyasint,omitempty"`
	Offer        *campaign.Offer    `cbor:"18,keyasint,omitempty"`

	Count    int                   `cbor:"11,keyasint,omitempty"`
	Feedback *device.FeedbackBatch `cbor:"12,keyasint,omitempty"`
	File     *device.FileDelivery  `cbor:"14,keyasint,omitempty"`
	Stored   []byte                `cbor:"15,keyasint,omitempty"`
}

// maxReplies bounds the answers in one message.
const maxReplies = 64

// answer passes replies to their callers, here or in other processes.
func (reg *Registry) answer(p int32, list []partition.Reply) {
	if reg.options.Forward == nil {
		reg.pending.answer(list)
		return
	}
	others := map[string]*replies{}
	for i := range list {
		r := &list[i]
		process := r.Request[:max(0, strings.LastIndexByte(r.Request, '/'))]
		switch {
		case process == reg.group.Life:
			reg.pending.answer(list[i : i+1])
		case process != "":
			m := others[process]
			if m == nil {
				m = &replies{}
				others[process] = m
			}
			m.List = append(m.List, sentReply{numberedReply(*r), reg.options.Codec.Pack(r.Err)})
			if len(m.List) == maxReplies {
				reg.options.Forward(process, p, m)
				delete(others, process)
			}
		}
	}
	for process, m := range others {
		reg.options.Forward(process, p, m)
	}
}

// TakeReplies takes answers from another process; false when m is something else.
func (reg *Registry) TakeReplies(m any) bool {
	all, ok := m.(*replies)
	if !ok {
		return false
	}
	for i := range all.List {
		r := &all.List[i]
		r.Err = reg.options.Codec.Unpack(r.Failure)
		if done := reg.pending.take(r.Request); done != nil {
			done(partition.Reply(r.numberedReply))
		}
	}
	return true
}

// replyWithin is how long a reply may be on its way.
const replyWithin = time.Second

// PartitionMoved is told that another process has a partition, which goes on at an offset
// of the device log. It answers again what comes after that. What lies before was applied
// by the earlier owner: its replies are here by now, or lost.
func (reg *Registry) PartitionMoved(p int32, offset int64) {
	reg.endUnanswered(p, offset, "has moved to another node")
}

// LinkMade is told that there is a new link to the owner of a partition. Replies may have
// been lost with the one before: of what the core has applied by now, and what is not
// answered soon.
func (reg *Registry) LinkMade(ctx context.Context, p int32) {
	if len(reg.pending.below(p, math.MaxInt64)) == 0 {
		return
	}
	if next, err := Ask(ctx, reg, p, getPosition{}); err == nil {
		reg.endUnanswered(p, next, "was unreachable")
	}
}

// endUnanswered gives replies to requests below an offset a last chance to arrive.
func (reg *Registry) endUnanswered(p int32, offset int64, why string) {
	lost := reg.pending.below(p, offset)
	if len(lost) == 0 {
		return
	}
	time.AfterFunc(replyWithin, func() {
		reg.pending.fail(lost, fmt.Errorf("the request got no reply because partition %d %s; the change may or may not have been applied%.0w", p, why, device.ErrUnavailable))
	})
}
