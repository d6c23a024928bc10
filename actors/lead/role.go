package lead

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// checkInterval is how often a node checks whether it should start or stop a job.
const checkInterval = 250 * time.Millisecond

// ErrReplaced is the cause that ends the context of [Job.Run] if the node goes on without the job.
var ErrReplaced = errors.New("another node takes over this work")

// Job is work that one node of a hub does.
type Job struct {
	// Name identifies the job among all nodes and releases. Operators see it.
	Name string
	// Run does the work until ctx ends. If Run returns earlier, the leader soon calls it again.
	Run func(ctx context.Context)
	// OnPartitionZero keeps the job on the owner of partition 0, where other nodes can address it.
	OnPartitionZero bool
}

// Role is one node's part in a job.
type Role struct {
	job     Job
	all     *Roles
	working bool // Job.Run has been called and has not returned
}

// Leads reports whether this node leads the job now. It does not block.
func (r *Role) Leads() bool {
	r.all.mu.Lock()
	defer r.all.mu.Unlock()
	return r.leadsLocked()
}

func (r *Role) leadsLocked() bool {
	if r.all.o.View == nil {
		return true
	}
	if r.job.OnPartitionZero {
		return r.all.o.View().Runs
	}
	return r.all.hasLease(r.job.Name)
}

// setWorking notes whether the job runs, which it may only on the leader, and returns what it has noted.
// Both happen under one lock, or a request in between could tell the chair that the job is free.
func (r *Role) setWorking(wanted bool) bool {
	r.all.mu.Lock()
	defer r.all.mu.Unlock()
	r.working = wanted && r.leadsLocked()
	return r.working
}

// follow runs the job whenever this node leads, until ctx ends.
func (r *Role) follow(ctx context.Context) {
	for ok := true; ok; ok = pause.Tick(ctx, checkInterval) {
		if r.setWorking(true) {
			r.work(ctx)
			r.setWorking(false)
		}
	}
}

// work calls Job.Run, and returns when that call has ended because this node stops or stops leading.
func (r *Role) work(ctx context.Context) {
	o := &r.all.o
	if o.Ask != nil {
		o.Logger.Info("this node has become a leader", "of", r.job.Name)
		defer o.Logger.Info("this node has stopped being a leader", "of", r.job.Name)
	}
	leading, stop := context.WithCancelCause(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for ok := true; ok; ok = pause.Tick(leading, checkInterval) {
			r.job.Run(leading)
		}
	})
	if o.View == nil {
		<-leading.Done() // nothing can change, so an idle node need not wake up
	}
	for r.Leads() && leading.Err() == nil {
		pause.Tick(leading, checkInterval)
	}
	stop(ErrReplaced)
	running.Wait()
}
