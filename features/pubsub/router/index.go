package router

import (
	"slices"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// index finds the subscriptions of one session that match a topic. Most sessions have a few
// subscriptions, for which a list is smaller and faster than a tree.
type index struct {
	few  []*state.Subscription
	many *mqtttopic.Tree[*state.Subscription]
}

const maxFew = 8

func (x *index) add(sub *state.Subscription) {
	if len(x.few) < maxFew {
		x.few = append(x.few, sub)
		return
	}
	if x.many == nil {
		x.many = &mqtttopic.Tree[*state.Subscription]{}
	}
	x.many.Add(sub.Pattern, sub)
}

func (x *index) remove(sub *state.Subscription) {
	if i := slices.Index(x.few, sub); i >= 0 {
		x.few = slices.Delete(x.few, i, i+1)
	} else {
		x.many.Remove(sub.Pattern, sub)
	}
}

// match returns the matching subscriptions. It reuses the memory of into.
func (x *index) match(topic string, into []*state.Subscription) []*state.Subscription {
	into = into[:0]
	for _, sub := range x.few {
		if mqtttopic.Match(sub.Pattern, topic) {
			into = append(into, sub)
		}
	}
	if x.many != nil {
		return x.matchMany(topic, into)
	}
	return into
}

// matchMany is a function of its own so that into escapes to the heap only here.
func (x *index) matchMany(topic string, into []*state.Subscription) []*state.Subscription {
	return slices.AppendSeq(into, x.many.Match(topic))
}
