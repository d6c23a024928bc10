package udf

import (
	"slices"
	"sync"
)

// A pool keeps the machines that no call is using.
//
// A caller gets the machine of its previous call if possible, because that machine's heap and snapshot
// are still in the cache of the caller's processor. A queue would move them between the processors with
// every call.
type pool struct {
	limit int

	mu     sync.Mutex // guards the following
	idle   []idleMachine
	closed bool
}

type idleMachine struct {
	*machine
	caller uintptr
}

// take returns a machine, or nil if none is idle.
func (p *pool) take(caller uintptr) *machine {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) == 0 {
		return nil
	}
	// The first machine has been idle longest, so another caller is least likely to come back for it.
	i := max(0, slices.IndexFunc(p.idle, func(m idleMachine) bool { return m.caller == caller }))
	m := p.idle[i].machine
	p.idle = slices.Delete(p.idle, i, i+1)
	return m
}

// put keeps a machine, or closes the machine if the pool is full or closed.
func (p *pool) put(m *machine, caller uintptr) {
	p.mu.Lock()
	keep := !p.closed && len(p.idle) < p.limit
	if keep {
		p.idle = append(p.idle, idleMachine{m, caller})
	}
	p.mu.Unlock()
	if !keep {
		m.close()
	}
}

func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, m := range p.idle {
		m.close()
	}
	p.idle, p.closed = nil, true
}
