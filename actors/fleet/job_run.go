package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

// jobRun is the work on one job.
type jobRun struct {
	jobs  *JobRunner
	name  string // of this run among all of all processes
	leave func() // ends the run without a trace
	// job is written by run's goroutine alone, under mu. Steps read it by snapshot.
	job         device.Job
	interrupted chan struct{}  // holds one token after interrupt
	idle        chan struct{}  // holds one token when no step is in flight
	slots       chan struct{}  // holds one token for each step in flight
	group       sync.WaitGroup // of the steps in flight
	calls       atomic.Uint64  // of methods, so far

	// Owned by run's goroutine.
	nextStart  time.Time     // when the rate allows the next device to start
	backoff    time.Duration // pause when nothing can start
	progressed bool          // a step was started since the last pause

	mu       sync.Mutex           // guards the following
	inFlight map[string]bool      // devices and modules with a step in flight
	retryAt  map[string]time.Time // when a device that was not ready is tried again
	counts   device.JobCounts     // as last read from the cores, with the results since
}

func newJobRun(js *JobRunner, j *device.Job) *jobRun {
	window := maxTwinSteps
	if j.Type != device.JobTwin {
		window = maxMethodCalls
	}
	return &jobRun{
		jobs: js, name: fmt.Sprintf("%s/%d", js.Life, js.runs.Add(1)), job: *j, interrupted: make(chan struct{}, 1), slots: make(chan struct{}, window),
		inFlight: map[string]bool{}, retryAt: map[string]time.Time{}, idle: make(chan struct{}, 1),
	}
}

// interrupt has run read the job again, which has changed.
func (r *jobRun) interrupt() { pause.Wake(r.interrupted) }

// appendAction appends a record of the job itself.
func (r *jobRun) appendAction(ctx context.Context, action, reason string) error {
	reply, err := r.jobs.jobCall(ctx, device.KindJob, device.JobKey(r.job.ID), r.job.ID, action, []byte(reason))
	if err == nil {
		r.setJob(reply.Job)
	}
	return err
}

// appendPartAction appends a record for all devices of a partition.
func (r *jobRun) appendPartAction(ctx context.Context, p int32, action string, body []byte) (*device.JobPart, error) {
	reply, err := r.jobs.jobCall(ctx, device.KindJobPart, r.jobs.Registry.KeyIn(device.JobKey(r.job.ID), p), r.job.ID, action, body)
	return reply.Part, err
}

// setJob stores a newer state of the job. Only run's goroutine calls it.
func (r *jobRun) setJob(j *device.Job) {
	r.mu.Lock()
	r.job = *j
	r.mu.Unlock()
}

// snapshot returns the job for a step, which runs in a goroutine of its own.
func (r *jobRun) snapshot() device.Job {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.job
}

// run executes a job to its end, from whatever state it is in.
func (r *jobRun) run(ctx context.Context) error {
	if !r.job.Status.Ended() {
		if err := r.begin(ctx); err != nil {
			return err
		}
	}
	for {
		j, err := r.jobs.readJob(ctx, r.job.ID)
		if err != nil {
			return err
		}
		r.setJob(j)
		if action := r.closeAction(); action != "" {
			if err := r.closeParts(ctx, action); err != nil {
				return err
			}
		}
		if err := r.scan(ctx); err != nil {
			return err
		}
		if err := r.awaitProgress(ctx); err != nil {
			return err
		}
		parts, err := r.jobs.jobParts(ctx, r.job.ID)
		if err != nil {
			return err
		}
		sum := sumParts(parts)
		r.mu.Lock()
		r.counts = sum
		r.mu.Unlock()
		if r.halted() && r.job.Reason == "" && !r.job.Status.Ended() {
			reason := fmt.Sprintf("the job was halted because %d of %d devices failed, which is more than %d%%", sum.Failed, sum.Failed+sum.Succeeded, r.job.Halt)
			if err := r.appendAction(ctx, device.JobActionHalt, reason); err != nil {
				return err
			}
			continue
		}
		if sum.Open() > 0 {
			continue
		}
		if r.job.Status.Ended() {
			return r.appendAction(ctx, device.JobActionSettled, "")
		}
		return r.appendAction(ctx, device.JobActionEnd, "")
	}
}

// begin starts the job and has every partition select its devices.
func (r *jobRun) begin(ctx context.Context) error {
	if r.job.Status != device.JobRunning {
		if err := r.appendAction(ctx, device.JobActionStart, ""); err != nil {
			return err
		}
	}
	definition := r.job
	definition.Message = nil // each step carries the message, and the definition is read with every row
	body, err := json.Marshal(&definition)
	if err != nil {
		return err
	}
	err = r.eachPart(ctx, func(ctx context.Context, p int32) error {
		for {
			part, err := r.appendPartAction(ctx, p, devices.PartPick, body)
			if err != nil {
				return err
			}
			if part.Picked || part.Closed != "" {
				return nil
			}
		}
	})
	if errors.Is(err, device.ErrArgument) || errors.Is(err, device.ErrFormat) {
		return r.appendAction(ctx, device.JobActionHalt, err.Error())
	}
	return err
}

// eachPart calls work for all partitions, several at a time.
func (r *jobRun) eachPart(ctx context.Context, work func(ctx context.Context, p int32) error) error {
	return inParallel(ctx, partitionsWhere(r.jobs.Registry, nil), work)
}

// closeAction returns the action that ends the devices which have not started, "" while
// they may start.
func (r *jobRun) closeAction() string {
	switch {
	case r.job.Status.Ended(), r.job.Reason != "":
		return devices.PartCancel
	case !r.jobs.Now().Before(r.job.Deadline()):
		return devices.PartExpire
	}
	return ""
}

// closeParts ends the devices that have not started.
func (r *jobRun) closeParts(ctx context.Context, action string) error {
	return r.eachPart(ctx, func(ctx context.Context, p int32) error {
		for {
			part, err := r.appendPartAction(ctx, p, action, nil)
			if err != nil || part.Counts.Pending == 0 {
				return err
			}
		}
	})
}

// halted reports whether too many devices have failed. It is decided once ten devices,
// or all, have a result.
func (r *jobRun) halted() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	done := r.counts.Failed + r.counts.Succeeded
	return r.job.Halt > 0 && done >= min(10, r.counts.Total) && r.counts.Failed*100 > int64(r.job.Halt)*done
}

// awaitProgress waits until no step is in flight, the job changes, or the backoff is
// over, after which devices may have come online.
func (r *jobRun) awaitProgress(ctx context.Context) error {
	r.mu.Lock()
	idle := len(r.inFlight) == 0
	r.mu.Unlock()
	// A job whose devices are offline scans them less and less often.
	r.backoff = min(2*max(r.backoff, pollInterval/2), maxBackoff)
	if r.progressed {
		r.backoff = pollInterval
	}
	r.progressed = false
	wait := r.backoff
	if idle {
		// Without a step in flight the job may be done: then there is no pause.
		parts, err := r.jobs.jobParts(ctx, r.job.ID)
		if err != nil {
			return err
		}
		if sum := sumParts(parts); sum.Open() == 0 {
			return nil
		}
	}
	if until := r.job.Deadline().Sub(r.jobs.Now()); until > 0 {
		wait = min(wait, until)
	}
	t := time.NewTimer(wait)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-r.interrupted:
	case <-r.idle:
	case <-t.C:
	}
	return nil
}

// forget deletes the rows of a job, then the job.
func (r *jobRun) forget(ctx context.Context) error {
	err := r.eachPart(ctx, func(ctx context.Context, p int32) error {
		for {
			before, err := r.jobs.jobPart(ctx, p, r.job.ID)
			if err != nil || before == (device.JobPart{}) {
				return err
			}
			if _, err := r.appendPartAction(ctx, p, devices.PartForget, nil); err != nil {
				return err
			}
		}
	})
	if err != nil {
		return err
	}
	return r.appendAction(ctx, device.JobActionForget, "")
}
