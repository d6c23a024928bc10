package lead

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/internal/pause"
)

// renewInterval is how often a node asks the chair.
const renewInterval = 500 * time.Millisecond

var errNoDecision = errors.New("this node cannot choose the leaders at the moment; ask the owner of partition 0 again")

// leaseCall asks the chair for leases.
var leaseCall = nodecall.Call[request, answer]{Prefix: `{"lead":`}

// View is what a node knows of the cluster at one moment.
type View struct {
	Runs      bool  // partition 0 runs on this node
	Confirmed bool  // and has committed so recently that no other node can have taken it
	Term      int64 // changes with the owner of partition 0
	HasChair  bool  // that owner is a member
	Unfit     bool  // this node should lead only what no other node can
}

// Options configure [Roles].
type Options struct {
	Process, Node string
	// View must not block. It is nil if no other process can use the log, and the node then always leads.
	View func() View
	// Ask passes a request to [Roles.Calls] on the owner of partition 0. It is nil outside a cluster.
	Ask nodecall.Target
	// Processes lists all processes that may be running. It is required with Ask, and must not block.
	Processes func() []string
	Now       func() time.Time // must have a monotonic reading
	Logger    *slog.Logger
}

// Roles are the jobs that one node offers to lead. It is safe for concurrent use after the last Add.
type Roles struct {
	o     Options
	roles []*Role

	mu       sync.Mutex // guards the following, and Role.working
	requests int64
	last     answer
	until    time.Time // when the leases in last end
	chair    *chair    // of this node's newest term, or nil
}

// New returns the roles of a node that has no jobs yet.
func New(o Options) *Roles { return &Roles{o: o} }

// Add offers this node as the leader of a job.
func (s *Roles) Add(job Job) *Role {
	job.OnPartitionZero = job.OnPartitionZero || s.o.Ask == nil
	r := &Role{job: job, all: s}
	s.roles = append(s.roles, r)
	return r
}

// Run runs each job whenever this node leads it, until ctx ends.
func (s *Roles) Run(ctx context.Context) {
	var all sync.WaitGroup
	for _, r := range s.roles {
		all.Go(func() { r.follow(ctx) })
	}
	<-ctx.Done()
	all.Wait()
}

// KeepLeases asks for leases until stop is called. A node calls stop well after the end of Run, so that a
// leader can save its state when the ports are closed.
func (s *Roles) KeepLeases(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var asking sync.WaitGroup
	asking.Go(func() {
		for ok := s.o.Ask != nil; ok; ok = pause.Tick(ctx, renewInterval) {
			if err := s.renew(ctx); err != nil {
				s.o.Logger.Debug("cannot ask which work this node leads", "err", err)
			}
		}
	})
	return func() {
		cancel()
		asking.Wait()
	}
}

// AwaitAll waits a few seconds at most until this node, if it is the chair, leads all its jobs. A node calls
// AwaitAll before it saves its state, if no other node stays. When all nodes stop together, a job may be on
// its way from one node to another, and neither would save the job's state.
func (s *Roles) AwaitAll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*leaseTime)
	defer cancel()
	elsewhere := func(r *Role) bool { return !r.Leads() }
	for ctx.Err() == nil && slices.ContainsFunc(s.roles, elsewhere) && s.o.View().Confirmed {
		pause.Tick(ctx, checkInterval)
	}
}

// renew asks the chair once. After an error, the leases run on until their end.
func (s *Roles) renew(ctx context.Context) error {
	v := s.o.View()
	asked := s.o.Now()
	if !v.HasChair {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, leaseTime/2)
	defer cancel()
	a, err := leaseCall.Ask(ctx, s.o.Ask, s.request(v))
	if err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.last = a
	s.until = asked.Add(leaseTime)
	return nil
}

func (s *Roles) request(v View) request {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests++
	q := request{Process: s.o.Process, Node: s.o.Node, Number: s.requests, Unfit: v.Unfit}
	for _, r := range s.roles {
		if r.job.OnPartitionZero {
			continue
		}
		q.Offers = append(q.Offers, r.job.Name)
		if r.working || s.hasLease(r.job.Name) {
			q.Holds = append(q.Holds, r.job.Name)
		}
	}
	return q
}

// hasLease requires the lock.
func (s *Roles) hasLease(job string) bool {
	return slices.Contains(s.last.Leases, job) && s.o.Now().Before(s.until)
}

// Calls returns the handler for the requests of any node's Roles.
func (s *Roles) Calls() nodecall.Router { return nodecall.Router{leaseCall.Handle(s.decide)} }

// decide answers a request for leases, if this node is the chair.
func (s *Roles) decide(q request) (answer, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	v := s.o.View()
	now := s.o.Now()
	if !v.Confirmed {
		return answer{}, errNoDecision
	}

	if s.chair == nil || s.chair.term != v.Term {
		s.chair = &chair{process: s.o.Process, node: s.o.Node, term: v.Term, since: now, candidates: map[string]*candidate{}, planned: map[string]string{}}
		for _, r := range s.roles {
			if r.job.OnPartitionZero {
				s.chair.pinned = append(s.chair.pinned, r.job.Name)
			}
		}
	}

	a, decided := s.chair.answer(q, now, s.o.Processes)
	if !decided {
		return answer{}, errNoDecision
	}
	return a, nil
}

// Leaders returns a sorted list of texts such as "history on n2". The list is empty unless a chair has
// answered lately.
func (s *Roles) Leaders() (list []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.o.Now().Before(s.until) {
		for job, node := range s.last.Leaders {
			list = append(list, job+" on "+node)
		}
	}
	slices.Sort(list)
	return list
}
