package store

import (
	"bytes"
	"slices"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping"
	"github.com/gemello/gemello/ingest/mapping/tasmota"
)

// withoutAnswers reduces Tasmota's answers to their state, and leaves out those that have none. It comes
// before the search for sensors, because a device as a gateway would keep what no sensor takes. own is nil
// for a shared login. The arguments stay as they are.
func (b *batch) withoutAnswers(all []mapping.Publication, own []ingest.Message) (kept []mapping.Publication, keptOwn []ingest.Message) {
	if !slices.ContainsFunc(all, func(p mapping.Publication) bool { return b.ruleOfAnswer(p) != nil }) {
		return all, own
	}

	for i, p := range all {
		if r := b.ruleOfAnswer(p); r != nil {
			state, ok := tasmota.State(p.Topic, p.Payload)
			if !ok {
				b.count(r, skipped, p.Topic, nil)
				continue
			}
			p.Payload = state
		}

		kept = append(kept, p)
		if own == nil {
			continue
		}
		m := own[i]
		if !bytes.Equal(p.Payload, all[i].Payload) {
			m.Body = p.Payload // both are JSON objects, so the properties stay true
		}
		keptOwn = append(keptOwn, m)
	}
	return kept, keptOwn
}

// ruleOfAnswer returns a rule that would take a publication as an answer of Tasmota, or nil.
func (b *batch) ruleOfAnswer(p mapping.Publication) *rule {
	for _, r := range b.rules {
		if r.pattern.TakesTasmotaAnswer(p.Topic) {
			return r
		}
	}
	return nil
}

// repeatsSensor reports whether a publication has a new name, but may only repeat a part of another sensor's
// state. planned has the names that the rule is about to create.
func (b *batch) repeatsSensor(r *rule, parts *mapping.Split, p mapping.Publication, planned []string) bool {
	if parts.Len() != 1 || !r.pattern.IsForZigbee2MQTT() {
		return false
	}

	isSensor := func(name string) bool {
		return b.current.Load().present(r).sensors.get(name) != nil || slices.Contains(planned, name)
	}
	return !isSensor(parts.Name(0)) && !mapping.NamesZigbeeSensor(parts.Name(0), p.Payload, isSensor)
}
