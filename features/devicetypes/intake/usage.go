package intake

import (
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
)

// A node names the devices of this many problems, for each type and in all. It only counts further problems.
const maxTypeProblems, maxProblems = 2000, 20_000

// usage counts the messages and problems of each type on this node.
type usage struct {
	messages, problems *prometheus.CounterVec
	evictions          prometheus.Counter

	mu    sync.Mutex // guards the following, and activeType.problems
	types map[*catalog.Entry]*activeType
	named int // rows of problems with a sender
}

type problemKey struct {
	sender string
	kind   device.ProblemKind
	field  string
}

// ProblemRow sums up one kind of problem in one field of one sender.
type ProblemRow struct {
	device.DriverProblem
	// Sender is a device or module. It is empty for the senders beyond the limit of rows.
	Sender string    `json:"sender,omitempty"`
	First  time.Time `json:"first"`
	Last   time.Time `json:"last"`
}

func newUsage(r prometheus.Registerer) *usage {
	metrics := promauto.With(r)
	return &usage{
		types: map[*catalog.Entry]*activeType{},
		messages: metrics.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_type_messages_total", Help: "Messages of devices that have a type, by the number of the driver that read them, or none.",
		}, []string{"type", "driver"}),
		problems: metrics.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_type_problems_total", Help: "Values, times and messages that the drivers of a type could not use, by kind of problem.",
		}, []string{"type", "kind"}),
		evictions: metrics.NewCounter(prometheus.CounterOpts{
			Name: "gemello_type_cache_evictions_total", Help: "Devices that the node dropped from its full cache of types and twin values. The next message of such a device reads the twin again.",
		}),
	}
}

func (u *usage) of(e *catalog.Entry) *activeType {
	u.mu.Lock()
	defer u.mu.Unlock()
	t := u.types[e]
	if t == nil {
		t = &activeType{Entry: e, problems: map[problemKey]*ProblemRow{}, messages: []prometheus.Counter{u.messages.WithLabelValues(e.Name, "none")}}
		for i := range e.Compiled.DriverCount() {
			t.messages = append(t.messages, u.messages.WithLabelValues(e.Name, strconv.Itoa(i+1)))
		}
		u.types[e] = t
	}
	return t
}

// keep drops the types that a set does not have.
func (u *usage) keep(s *catalog.Set) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for e, t := range u.types {
		current := s.Named(e.Name)
		if current == e || current != nil && current.Updated.Before(e.Updated) { // s is already out of date
			continue
		}
		for key := range t.problems {
			if key.sender != "" {
				u.named--
			}
		}
		delete(u.types, e)
		if t.problems = nil; current == nil {
			u.messages.DeletePartialMatch(prometheus.Labels{"type": e.Name})
			u.problems.DeletePartialMatch(prometheus.Labels{"type": e.Name})
		}
	}
}

// Forget drops the problems of a device and its modules, whose examples have parts of their messages.
func (in *Intake) Forget(deviceID string) {
	u := in.usage
	u.mu.Lock()
	defer u.mu.Unlock()

	for _, t := range u.types {
		for key := range t.problems {
			if id, _, _ := strings.Cut(key.sender, "/"); id == deviceID {
				delete(t.problems, key)
				u.named--
			}
		}
	}
}

func (u *usage) note(t *activeType, sender device.Ref, problems []device.DriverProblem, at time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if t.problems == nil {
		return
	}
	for _, p := range problems {
		u.problems.WithLabelValues(t.Name, string(p.Kind)).Add(float64(p.Count))
		key := problemKey{sender.String(), p.Kind, p.Field}
		if t.problems[key] == nil && (len(t.problems) >= maxTypeProblems || u.named >= maxProblems) {
			key.sender = ""
		}
		row := t.problems[key]
		if row == nil {
			key.sender = strings.Clone(key.sender)
			row = &ProblemRow{Sender: key.sender, First: at}
			if t.problems[key] = row; key.sender != "" {
				u.named++
			}
		}
		p.Count += row.Count
		row.DriverProblem, row.Last = p, at
	}
}
