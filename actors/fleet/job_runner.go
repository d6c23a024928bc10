package fleet

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/turns"
)

// Bounds of the work on jobs.
const (
	maxRunningJobs = 10               // of a process at a time; others wait in the order of their creation
	pollInterval   = time.Second      // between searches for jobs that are due
	idleInterval   = 10 * time.Second // replaces pollInterval while there is nothing to look after
	maxTwinSteps   = 1024             // in flight for one job
	maxMethodCalls = 512              // in flight for one job; after a crash their results are unknown
	jobRowsPage    = 500              // rows of a job that are read in one request
	retryDelay     = 2 * time.Second
	maxBackoff     = 5 * time.Second
)

// Devices calls methods of devices.
type Devices interface {
	// CheckCall returns why a job with that group must not send to a device, or nil.
	CheckCall(ctx context.Context, ref device.Ref, group string, pollable bool) error
	// Callable reports whether a call would be sent at once.
	Callable(ctx context.Context, ref device.Ref, topic string) (bool, error)
	InvokeMethod(ctx context.Context, ref device.Ref, c device.MethodCall) (device.MethodResult, error)
}

// JobRunnerOptions configure a JobRunner. All but Registerer are required.
type JobRunnerOptions struct {
	Registry *registry.Registry
	Devices  Devices
	Life     string        // this process among those of the same node name
	History  time.Duration // how long a job is kept after its end
	Now      func() time.Time

	Logger     *slog.Logger
	Registerer prometheus.Registerer // nil: metrics are kept but not exposed
}

// JobRunner creates jobs and runs them. All that it knows of a running job can be read
// from the cores again.
type JobRunner struct {
	JobRunnerOptions
	ended *prometheus.CounterVec // devices by result
	wake  chan struct{}          // holds one token when a job was created or changed
	runs  atomic.Uint64          // of jobs, so far
	group sync.WaitGroup         // of the running jobs

	checkPatch atomic.Pointer[PatchCheck] // see SetPatchCheck
	creating   turns.ByKey                // see takeTurn

	mu      sync.Mutex         // guards running
	running map[string]*jobRun // by job id
}

// NewJobRunner returns a runner that runs nothing until Run is called.
func NewJobRunner(o JobRunnerOptions) *JobRunner {
	js := &JobRunner{JobRunnerOptions: o, wake: make(chan struct{}, 1), running: map[string]*jobRun{},
		ended: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "job_devices_total", Help: "Devices on which a job run by this node has finished, by the final status of the device."}, []string{"status"})}
	if o.Registerer != nil {
		prometheus.WrapRegistererWithPrefix("gemello_", o.Registerer).MustRegister(js.ended)
	}
	return js
}

// signal has Run search for jobs now.
func (js *JobRunner) signal() { pause.Wake(js.wake) }

// Run runs the jobs of this process that are due until ctx ends. A job belongs to the process
// that has the partition of its own record.
func (js *JobRunner) Run(ctx context.Context) error {
	supervise(ctx, js.Registry, js.Logger, "jobs", js.wake, js.begin)
	js.group.Wait()
	return nil
}

// begin starts the jobs that are due and interrupts those that were cancelled, or whose
// partition has moved to another process. It returns the number of this process's jobs.
func (js *JobRunner) begin(ctx context.Context) (jobs int, err error) {
	js.leaveMoved()
	all, err := js.jobsOf(ctx, js.Registry.Owns)
	if err != nil {
		return 0, err
	}
	slices.SortFunc(all, func(a, b device.Job) int {
		return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.ID, b.ID))
	})
	now := js.Now()
	js.mu.Lock()
	defer js.mu.Unlock()
	running := groupCounts{}
	for _, r := range js.running {
		running[r.snapshot().Group]++
	}
	for i := range all {
		j := &all[i]
		if r := js.running[j.ID]; r != nil {
			if j.Status == device.JobCancelled {
				r.interrupt()
			}
			continue
		}
		over := j.Over(now, js.History)
		due := !j.Settled && (j.Status.Ended() || !now.Before(j.Start))
		if !over && !due || !running.mayRun(j.Group) {
			continue
		}
		running[j.Group]++
		r := newJobRun(js, j)
		js.running[j.ID] = r
		var within context.Context
		within, r.leave = context.WithCancel(ctx)
		js.group.Go(func() { js.run(within, r, over) })
	}
	return len(all), nil
}

// leaveMoved ends the work on jobs of other processes as a crash would. Their new owners go
// on from what the cores have.
func (js *JobRunner) leaveMoved() {
	js.mu.Lock()
	defer js.mu.Unlock()
	for id, r := range js.running {
		if !js.Registry.Owns(js.Registry.PartitionOf(device.JobKey(id))) {
			r.leave()
		}
	}
}

func (js *JobRunner) run(ctx context.Context, r *jobRun, over bool) {
	defer r.leave()
	work := r.run
	if over {
		work = r.forget
	}
	err := work(ctx)
	r.group.Wait()
	if err != nil && ctx.Err() == nil {
		js.Logger.Warn("a device job was interrupted by an error and will be retried", "job", r.job.ID, "err", err)
	}
	js.mu.Lock()
	delete(js.running, r.job.ID)
	js.mu.Unlock()
	if err == nil {
		js.signal() // a waiting job may start
	}
}
