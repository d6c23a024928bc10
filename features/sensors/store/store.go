package store

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/ingest/mapping"
)

// Store has the sensor rules of a hub. It is safe for concurrent use. Methods without a context answer
// from memory, where an assignment outlives its devices for about a second.
type Store struct {
	// Logins returns the generation of a shared login, or "". It may be nil. Set it before the first use.
	Logins func(name string) string

	node      *actors.Node
	now       func() time.Time
	converter mapping.Converter
	updating  sync.Mutex // guards version, and is held while current is replaced
	version   uint64     // of the settings that current has
	current   atomic.Pointer[index]
	devices   devices
	counting  sync.Mutex // guards the counts of all rules
	messages  *prometheus.CounterVec
}

// New returns a store with the rules that the node knows. The caller must call [Store.Run].
func New(node *actors.Node, c mapping.Converter, now func() time.Time, r prometheus.Registerer) *Store {
	s := &Store{node: node, now: now, converter: c, devices: devices{positions: map[int32]int64{}, gateways: map[string]string{}, unread: map[string]struct{}{}}}
	s.messages = promauto.With(r).NewCounterVec(prometheus.CounterOpts{
		Name: "gemello_sensor_messages_total", Help: "Messages and parts of batches that matched a sensor rule. With an outcome other than stored, disabled or skipped, they stayed the gateway's own.",
	}, []string{"outcome"})
	s.messages.WithLabelValues(stored)
	s.current.Store(&index{})
	s.latest()
	return s
}

// latest returns the index of this node's settings. Messages use current instead, which takes no lock
// and may be a little older.
func (s *Store) latest() *index {
	s.updating.Lock()
	defer s.updating.Unlock()

	if shared := s.node.SharedSettings(); s.version != shared.Version() {
		changes := shared.SensorsSince(s.version)
		s.current.Store(s.current.Load().next(changes))
		s.version = changes.Version
	}
	return s.current.Load()
}

// Rules returns all rules, sorted by name.
func (s *Store) Rules() (all []Rule) {
	for _, r := range s.latest().sorted() {
		all = append(all, r.Rule)
	}
	return all
}

// Sensors returns the sensors of a rule, sorted by device ID.
func (s *Store) Sensors(ruleName string) []Assignment {
	return s.list(func(r *rule) bool { return r.Name == ruleName })
}

// All returns the sensors of all rules, sorted by device ID.
func (s *Store) All() []Assignment { return s.list(func(*rule) bool { return true }) }

// Behind returns the sensors of a gateway, sorted by device ID.
func (s *Store) Behind(gatewayID string) []Assignment {
	return s.list(func(r *rule) bool { return r.Via == gatewayID })
}

// CountByGateway returns the number of sensors of each gateway that has a rule.
func (s *Store) CountByGateway() map[string]int {
	x, counts := s.latest(), map[string]int{}
	for g := range x.byGateway {
		counts[g.id] += x.gateways[g]
	}
	return counts
}

func (s *Store) list(of func(*rule) bool) (all []Assignment) {
	for _, r := range s.latest().rules {
		if of(r) {
			for a := range r.sensors.all() {
				all = append(all, a.Assignment)
			}
		}
	}
	slices.SortFunc(all, func(a, b Assignment) int { return strings.Compare(a.DeviceID, b.DeviceID) })
	return slices.Compact(all)
}

// AssignmentOf returns the assignment of a device, and false if no rule speaks for the device.
func (s *Store) AssignmentOf(deviceID string) (Assignment, bool) {
	x := s.current.Load()
	a := cmp.Or(x.sensors.get(deviceID), &sensor{})
	return a.Assignment, slices.ContainsFunc(x.byGateway[a.gateway()], func(r *rule) bool { return r.sensors.get(a.Name) == a })
}
