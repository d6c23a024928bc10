package lead

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// world is three nodes with three jobs, on one goroutine and a simulated clock.
type world struct {
	*testing.T
	now     time.Time
	nodes   [3]*Roles // nil: the node is down
	views   [3]View   // Unfit, as each node believes
	owner   int       // of partition 0
	term    int64
	starts  int
	lose    bool     // answers get lost
	delayed [][]byte // requests that have not arrived
}

func newWorld(t *testing.T) *world {
	w := &world{T: t, now: time.Unix(1e9, 0)}
	for i := range w.nodes {
		w.start(i)
	}
	return w
}

// start starts a new process of a node.
func (w *world) start(i int) {
	w.starts++
	s := New(Options{
		Process: fmt.Sprint(i, "-", w.starts), Node: fmt.Sprint(i), Now: func() time.Time { return w.now },
		View: func() View {
			v := w.views[i]
			v.Runs, v.Confirmed, v.Term, v.HasChair = w.owner == i, w.owner == i, w.term, w.nodes[w.owner] != nil
			return v
		},
		Processes: func() (list []string) {
			for _, n := range w.nodes {
				if n != nil {
					list = append(list, n.o.Process)
				}
			}
			return list
		},
		Ask: func(_ context.Context, request []byte) ([]byte, error) {
			reply, err := w.nodes[w.owner].Calls().Answer(request)
			if w.lose {
				w.delayed = append(w.delayed, request)
				return nil, context.DeadlineExceeded
			}
			return reply, err
		},
	})
	s.Add(Job{Name: "a", OnPartitionZero: true})
	s.Add(Job{Name: "b"})
	s.Add(Job{Name: "c"})
	w.nodes[i] = s
}

func (w *world) move(owner int) { w.owner, w.term, w.delayed = owner, w.term+1, nil }

// leaders returns the leader of each job, or -1. It fails the test if a job has two.
func (w *world) leaders() []int {
	w.Helper()
	leaders := []int{-1, -1, -1}
	for job := range leaders {
		for i, n := range w.nodes {
			if n != nil && n.roles[job].Leads() {
				if leaders[job] >= 0 {
					w.Fatalf("the nodes %d and %d both lead job %d", leaders[job], i, job)
				}
				leaders[job] = i
			}
		}
	}
	return leaders
}

func (w *world) ask(i int) {
	if n := w.nodes[i]; n != nil {
		_ = n.renew(w.Context()) // a node without an answer asks again
	}
}

// settle lets some nodes run for a while, and compares the sorted leaders.
func (w *world) settle(running []int, want ...int) {
	w.Helper()
	for range 20 {
		w.now = w.now.Add(renewInterval)
		for _, i := range running {
			w.ask(i)
			w.leaders()
		}
	}
	if got := w.leaders(); !slices.Equal(slices.Sorted(slices.Values(got)), want) {
		w.Fatalf("the leaders are %v, want %v in any order", got, want)
	}
}

func TestJobsLeaveAStalledOrUnfitNodeButWaitForASlowStop(t *testing.T) {
	w, all := newWorld(t), []int{0, 1, 2}
	w.settle(all, 0, 1, 2)
	w.settle([]int{0, 1}, 0, 0, 1)
	w.settle(all, 0, 1, 2)
	slow := w.nodes[2].roles[slices.Index(w.leaders(), 2)]
	slow.setWorking(true)
	w.views[2].Unfit = true
	w.settle(all, -1, 0, 1)
	slow.setWorking(false)
	w.settle(all, 0, 0, 1)
}

func TestNoJobHasTwoLeadersWhateverTheNodesBelieve(t *testing.T) {
	for seed := range uint64(30) {
		w, random := newWorld(t), rand.New(rand.NewPCG(seed, 0))
		for range 1000 {
			i := random.IntN(len(w.nodes))
			switch random.IntN(40) {
			case 0:
				w.move(i)
			case 1:
				w.nodes[i], w.delayed = nil, nil
			case 2, 3:
				w.start(i)
				w.delayed = nil
			case 4, 5, 6:
				w.views[i] = View{Unfit: random.IntN(3) == 0}
			case 7, 8, 9, 10:
				w.now = w.now.Add(time.Duration(random.Int64N(int64(leaseTime / 2))))
			case 11, 12, 13:
				if len(w.delayed) > 0 {
					_, _ = w.nodes[w.owner].Calls().Answer(w.delayed[random.IntN(len(w.delayed))]) // nobody waits for the answer
				}
			default:
				w.lose = random.IntN(5) == 0
				w.ask(i)
			}
			w.leaders()
		}
		w.lose, w.views = false, [3]View{}
		for i, n := range w.nodes {
			if n == nil {
				w.start(i)
			}
		}
		w.settle([]int{0, 1, 2}, 0, 1, 2)
	}
}

func TestTheChairLeadsAllJobsBeforeAWholeHubStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.settle([]int{0, 1, 2}, 0, 1, 2)
		w.views[1].Unfit = true
		w.ask(1) // the node gives up its job, and stops before any other node has the lease
		chair, began := w.nodes[0], time.Now()
		chair.o.Now = func() time.Time { return w.now.Add(time.Since(began)) }
		stopped, stop := context.WithCancel(t.Context())
		stop()
		defer chair.KeepLeases(stopped)()
		chair.AwaitAll(stopped)
		for _, r := range chair.roles {
			if !r.Leads() {
				t.Errorf("no node saves the state of job %s", r.job.Name)
			}
		}
	})
}

func TestAJobLearnsWhyItEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var runs atomic.Bool
		s := New(Options{View: func() View { return View{Runs: runs.Load()} }, Now: time.Now, Logger: slog.New(slog.DiscardHandler)})
		started := make(chan context.Context, 10)
		s.Add(Job{Name: "a", Run: func(ctx context.Context) { started <- ctx; <-ctx.Done() }})
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go s.Run(ctx)
		if pause.For(ctx, leaseTime); len(started) > 0 {
			t.Fatal("the job runs on a node that does not lead")
		}
		for _, c := range []struct {
			end  func()
			want error
		}{{func() { runs.Store(false) }, ErrReplaced}, {stop, context.Canceled}} {
			runs.Store(true)
			job := <-started
			c.end()
			if <-job.Done(); !errors.Is(context.Cause(job), c.want) {
				t.Errorf("the job ends with %v, want %v", context.Cause(job), c.want)
			}
		}
	})
}
