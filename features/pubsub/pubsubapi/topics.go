package pubsubapi

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Topic is the last message of a topic.
type Topic struct {
	Message
	Retained bool `json:"retained"` // the topic has a retained message, which may be an older one
}

// Topics is the response to GET mqtt/topics.
type Topics struct {
	Topics   []Topic `json:"topics"`
	Position int64   `json:"position"` // of the first message that the page may lack
	Next     string  `json:"next,omitempty"`
}

// Messages is the response to GET mqtt/messages.
type Messages struct {
	Messages []Message `json:"messages"`
	Position int64     `json:"position"` // for the next request
	More     bool      `json:"more"`
	Skipped  bool      `json:"skipped"` // the requested position was not recent
}

func (h *handlers) listTopics(ctx context.Context, c *rest.Call, r *router.Router) error {
	q := c.R.URL.Query()
	after := q.Get("after")
	onlyRetained, err := isTrue(q, "retained")
	if err != nil {
		return err
	}
	s, err := h.selectMessages(ctx, c)
	if err != nil {
		return err
	}
	defer s.release()
	place, err := h.admit(ctx)
	if err != nil {
		return err
	}
	defer place.Release()
	if err := r.CatchUp(ctx); err != nil { // so that the list has what any node has acknowledged
		return unavailable(err)
	}
	from, head, _ := r.Recent()
	first := firstItems[*bus.Message]{limit: s.limit, key: func(m *bus.Message) string { return m.Topic }}
	retained := map[string]bool{}
	for m := range retainedNear(r, s.filter, after) {
		if s.takes(m) {
			first.add(m)
			if retained[m.Topic] = true; len(retained) > s.limit {
				break
			}
		}
	}
	if !onlyRetained {
		_, err := scan(ctx, r, from, head, func(m *bus.Message) bool {
			if m.Topic > after && first.wants(m.Topic) && s.takes(m) {
				first.add(m)
			}
			return true
		})
		if err != nil {
			return err
		}
	}
	page, more := first.page(s.cost)
	out := Topics{Topics: make([]Topic, len(page)), Position: head}
	for i, m := range page {
		out.Topics[i] = Topic{s.describe(m), retained[m.Topic]}
	}
	if more {
		out.Next = page[len(page)-1].Topic
	}
	return reply(c, out)
}

func (h *handlers) listMessages(ctx context.Context, c *rest.Call, r *router.Router) error {
	q := c.R.URL.Query()
	from, head, _ := r.Recent()
	position, err := number(q, "position", head)
	if err != nil {
		return err
	}
	latest, err := isTrue(q, "latest")
	if err != nil {
		return err
	}
	s, err := h.selectMessages(ctx, c)
	if err != nil {
		return err
	}
	defer s.release()
	if position > head { // the client has the position from a faster node, or from before a restore
		if err := r.CatchUp(ctx); err != nil {
			return unavailable(err)
		}
		from, head, _ = r.Recent()
	}
	out := Messages{Messages: []Message{}, Skipped: position < from || position > head}
	if out.Skipped {
		position = from
	}
	var found []*bus.Message
	last := map[string]int{} // with latest, the index of each topic's message in found
	size := 0
	out.Position, err = scan(ctx, r, position, head, func(m *bus.Message) bool {
		if !s.takes(m) {
			return true
		}
		i, seen := last[m.Topic]
		// A retained message is not replaced by a passing one, or the client would not learn of the change.
		replaces := seen && (m.Retain || !found[i].Retain)
		if out.More = size > maxPageBytes || !replaces && len(found) == s.limit; out.More {
			return false
		}
		if size += s.cost(m); replaces {
			size -= s.cost(found[i])
			found[i] = m
			return true
		}
		if latest {
			last[m.Topic] = len(found)
		}
		found = append(found, m)
		return true
	})
	if err != nil {
		return err
	}
	slices.SortFunc(found, func(a, b *bus.Message) int { return cmp.Compare(a.Offset, b.Offset) })
	for _, m := range found {
		out.Messages = append(out.Messages, s.describe(m))
	}
	return reply(c, out)
}

// scan passes the messages with offsets from from to before end to take, until take returns false. It
// returns the offset of the message that was not taken, or end.
func scan(ctx context.Context, r *router.Router, from, end int64, take func(*bus.Message) bool) (int64, error) {
	for from < end {
		messages, next, err := r.Read(ctx, from)
		if err != nil {
			return 0, unavailable(err)
		}
		for _, m := range messages {
			if m.Offset >= end || !take(m) {
				return min(m.Offset, end), nil
			}
		}
		from = next
	}
	return end, nil
}

// retainedNear yields the retained messages behind a topic that may match a filter, in the order of their
// topics. It reads the state in short steps, because the router waits meanwhile.
func retainedNear(r *router.Router, filter, after string) iter.Seq[*bus.Message] {
	const step = 1024
	return func(yield func(*bus.Message) bool) {
		var batch []*bus.Message
		for {
			batch = batch[:0]
			r.View(func(s *state.State) {
				for m := range s.RetainedNear(cmp.Or(filter, "#"), after) {
					if batch = append(batch, m); len(batch) == step {
						break
					}
				}
			})
			for _, m := range batch {
				if !yield(m) {
					return
				}
			}
			if len(batch) < step {
				return
			}
			after = batch[step-1].Topic
		}
	}
}
