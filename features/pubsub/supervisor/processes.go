package supervisor

import (
	"crypto/rand"
	"maps"
	"strings"
	"sync"
	"time"
)

const (
	// unknownTime is how long a process counts as alive although this node has not heard of it. The process
	// may have just joined, or this node may have.
	unknownTime = 3 * time.Second
	// maxMissing bounds the processes that are remembered as unknown.
	maxMissing = 1024
)

// processes names routers, and tells which of them may still run. The name of a router is that of its
// process, a # and a random text.
type processes struct {
	own   string
	runs  func(process string) bool
	alone bool
	now   func() time.Time

	mu      sync.Mutex           // guards missing
	missing map[string]time.Time // when each process was first found to be unknown
}

func (p *processes) newRouter() string { return p.own + "#" + rand.Text()[:8] }

func processOf(router string) string { return router[:max(0, strings.LastIndexByte(router, '#'))] }

func (p *processes) isOwn(router string) bool { return processOf(router) == p.own }

// alive implements router.Options.Alive. A router never asks about itself.
func (p *processes) alive(router string) bool {
	process := processOf(router)
	if process == p.own || p.alone {
		return false
	}
	runs, now := p.runs(process), p.now()
	p.mu.Lock()
	defer p.mu.Unlock()
	if runs {
		delete(p.missing, process)
		return true
	}
	since, known := p.missing[process]
	if !known {
		if len(p.missing) >= maxMissing {
			maps.DeleteFunc(p.missing, func(_ string, at time.Time) bool { return now.Sub(at) >= unknownTime })
		}
		since, p.missing[process] = now, now
	}
	return now.Sub(since) < unknownTime
}
