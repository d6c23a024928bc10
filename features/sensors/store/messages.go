package store

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping"
)

// Messages wait for a brief sweep if the last sweep is older than trustFor, and for createTimeout for new sensors.
const trustFor, createTimeout = 250 * time.Millisecond, 20 * time.Second

// IsGateway reports whether a generation of a device has rules. It takes no lock.
func (s *Store) IsGateway(deviceID, generation string) bool {
	return len(s.current.Load().byGateway[gateway{deviceID, generation}]) > 0
}

// Map passes the telemetry in a gateway's publications to emit, in order. own has each publication as the
// gateway's own message. Map blocks while it creates sensors.
func (s *Store) Map(ctx context.Context, from registry.Telemetry, all []mapping.Publication, own []ingest.Message, emit func(registry.Telemetry)) {
	b := s.newBatch(ctx, emit)
	b.gatewayID = from.DeviceID
	b.rules = s.current.Load().byGateway[gateway{from.DeviceID, from.GenerationID}]

	all, own = b.withoutAnswers(all, own)
	for i := range all {
		b.unread = all[i:]
		if kept, ok := b.distribute(ctx, &own[i]); ok {
			from.Body, from.Bag = kept.Body, kept.Bag
			emit(from)
		}
	}
}

func (s *Store) newBatch(ctx context.Context, emit func(registry.Telemetry)) batch {
	b := batch{Store: s, emit: emit, arrival: s.now()}
	if s.devices.mu.TryLock() {
		if b.arrival.Sub(s.devices.swept) > trustFor {
			_ = s.sweepLocked(ctx, trustFor/2) // the next sweep tries again
		}
		s.devices.mu.Unlock()
	}
	return b
}

// batch is one call of [Store.Map].
type batch struct {
	*Store
	gatewayID string
	emit      func(registry.Telemetry)
	rules     []*rule
	arrival   time.Time
	unread    []mapping.Publication // begins with the current publication
	created   bool                  // createMissing has run
	err       error                 // of createMissing
}

// split returns the first rule that finds a sensor in a publication, or else a rule that matches the topic, or nil.
// planned has the names of the sensors that are about to be created.
func (b *batch) split(p mapping.Publication, planned map[*rule][]string) (found *rule, parts mapping.Split) {
	for _, r := range b.rules {
		if s, ok := r.pattern.Split(p); ok && !b.repeatsSensor(r, &s, p, planned[r]) {
			found, parts = r, s
		}
		if parts.Len() > 0 {
			break
		}
	}
	return found, parts
}

// distribute emits the sensors' parts of the current publication, and returns what stays the gateway's own.
// own is nil for a shared login, which keeps nothing.
func (b *batch) distribute(ctx context.Context, own *ingest.Message) (*ingest.Message, bool) {
	r, parts := b.split(b.unread[0], nil)
	if r == nil {
		for _, tried := range b.rules {
			b.count(tried, Unmatched, b.unread[0].Topic, nil)
		}
		return own, true
	}
	if parts.Problem != nil {
		b.count(r, unnamed, b.unread[0].Topic, parts.Problem)
	}
	var refused []int
	for i := range parts.Len() {
		result, err := b.deliver(ctx, r, &parts, i, own)
		b.count(r, result, parts.Name(i), err)
		if result != stored && result != disabled {
			refused = append(refused, i)
		}
	}
	if own == nil {
		return nil, false
	}
	rest, ok := parts.Rest(refused)
	if ok && len(refused) < parts.Len() {
		if t, err := b.converter.Convert(rest, mapping.Match{Name: b.gatewayID}); err == nil {
			own = &t.Message
		}
	}
	return own, ok
}

// deliver emits the part of sensor i, if the gateway may speak for that sensor.
func (b *batch) deliver(ctx context.Context, r *rule, parts *mapping.Split, i int, m *ingest.Message) (outcome string, err error) {
	a, outcome := b.find(r, parts.Name(i))
	if outcome == missing && !b.created {
		b.err, b.created = b.createMissing(ctx), true
		a, outcome = b.find(r, parts.Name(i))
	}
	switch {
	case outcome == missing && b.err == nil:
		return taken, nil
	case outcome != stored:
		return outcome, b.err
	}
	if m == nil || !parts.Whole() {
		t, err := parts.Telemetry(i, b.converter)
		if err != nil || t.Size > ingest.MaxMessage {
			return missing, cmp.Or(err, ingest.ErrTooLarge)
		}
		m = &t.Message
	}
	b.emit(registry.Telemetry{DeviceID: a.DeviceID, GenerationID: a.Generation, Auth: "device;gateway", Body: m.Body, Bag: m.Bag, Channel: registry.Relay})
	return stored, nil
}

// find decides what becomes of a message with a sensor's name. A name above the limit costs no request.
func (s *Store) find(r *rule, name string) (_ *sensor, outcome string) {
	x := s.current.Load()
	r = x.present(r)
	switch a := r.sensors.get(name); {
	case a == nil && r.Create == 0:
		return nil, unassigned
	case a == nil && x.room(r) <= 0:
		return nil, overLimit
	case a == nil || a.Generation == "":
		return nil, missing
	case a.disabled.Load():
		return nil, disabled
	default:
		return a, stored
	}
}

// createMissing creates the sensors of all unread publications together, because a gateway that starts
// sends many new names at once.
func (b *batch) createMissing(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, createTimeout)
	defer cancel()
	names := map[*rule][]string{}
	for _, p := range b.unread {
		r, parts := b.split(p, names)
		for i := range parts.Len() {
			if _, result := b.find(r, parts.Name(i)); result == missing && !slices.Contains(names[r], parts.Name(i)) {
				names[r] = append(names[r], parts.Name(i))
			}
		}
	}
	for _, r := range b.rules {
		err = cmp.Or(err, b.create(ctx, r, names[r]))
	}
	return err
}
