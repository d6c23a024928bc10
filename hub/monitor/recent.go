package monitor

import (
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/gemello/gemello/api"
)

// healthAge is how long a reading of the node's health is used again.
const healthAge = 500 * time.Millisecond

// RecentHealth limits how often the node's health is read. Each reading sends a request to every
// partition of the node, and clients need no credentials to ask for it.
type RecentHealth struct {
	Health api.Health
	// Elapsed returns the time since any fixed moment.
	Elapsed func() time.Duration

	mu   sync.Mutex // guards the following; held while Health is read
	at   time.Duration
	last []api.Component // nil: Health has not been read yet
}

// Components implements api.Health.
func (r *RecentHealth) Components() []api.Component {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last == nil || r.Elapsed()-r.at >= healthAge {
		r.last = r.Health.Components()
		r.at = r.Elapsed()
	}
	return slices.Clone(r.last)
}

// SharedHealth lets concurrent callers share one reading of the node's health. Unlike [RecentHealth],
// it never repeats a reading that has ended.
type SharedHealth struct {
	Health  api.Health
	reading singleflight.Group
}

// Components implements api.Health.
func (s *SharedHealth) Components() []api.Component {
	result, _, _ := s.reading.Do("", func() (any, error) { return s.Health.Components(), nil })
	return slices.Clone(result.([]api.Component))
}
