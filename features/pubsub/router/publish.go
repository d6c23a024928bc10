package router

import (
	"context"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/persistence/eventlog"
)

// withRecords calls use with the records of messages. All values share one allocation.
func (r *Router) withRecords(from state.Ref, joined int64, key []byte, all []bus.Message, use func([]eventlog.Record)) {
	size := 0
	for i := range all {
		size += state.MaxOverhead + len(from.Name) + len(from.ClientID) + len(all[i].ClientID) + len(all[i].Topic) + len(all[i].Properties) + len(all[i].Payload)
	}
	values, list := make([]byte, 0, size), r.recordLists.Get().(*[]eventlog.Record)
	for i := range all {
		m := state.Message{Message: all[i]}
		if m.From = from.Who(); from.Kind != bus.Sink { // a sink has named its source
			m.ClientID = from.ClientID
		}
		if m.Retain {
			m.Conn, m.Joined = from.Conn, joined
		}
		start := len(values)
		values = state.AppendMessage(values, &m)
		*list = append(*list, eventlog.Record{Topic: r.o.Topic.Name, Key: key, Value: values[start:]})
	}
	use(*list)
	clear(*list)
	*list = (*list)[:0]
	r.recordLists.Put(list)
}

// Publish implements bus.Publisher.
func (r *Router) Publish(ctx context.Context, from bus.Principal, all []bus.Message) (err error) {
	for i := range all {
		if err := bus.Check(&all[i]); err != nil {
			return err
		}
	}
	r.withRecords(state.Ref{Key: state.KeyOf(from, "")}, 0, nil, all, func(records []eventlog.Record) { err = r.appendAndWait(ctx, records) })
	if err == nil {
		r.metrics.published.Add(float64(len(all)))
	}
	return err
}

// MayPublish implements bus.Session.
func (s *session) MayPublish(topic string) bool { return s.grant.MayPublish(topic) }

// publisher returns how the connection's messages name it.
func (s *session) publisher() state.Ref {
	if s.stored.Load() {
		return s.ref
	}
	return state.Ref{Key: s.ref.Key}
}

// Publish implements bus.Session.
func (s *session) Publish(all []bus.Message, done func(error)) {
	r := s.router
	r.withRecords(s.publisher(), s.joined, s.key, all, func(records []eventlog.Record) { r.appender.AppendAll(s.ctx, records, done) })
	r.metrics.published.Add(float64(len(all)))
}

// TryPublish implements bus.Session.
func (s *session) TryPublish(all []bus.Message, done func(error)) (taken bool) {
	r := s.router
	r.withRecords(s.publisher(), s.joined, s.key, all, func(records []eventlog.Record) { taken = r.appender.TryAppendAll(records, done) })
	if taken {
		r.metrics.published.Add(float64(len(all)))
	}
	return taken
}
