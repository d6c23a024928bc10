package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/internal/pause"
)

// scan goes once through the devices of the job and starts the steps that can start. It
// ends early when the job changes.
func (r *jobRun) scan(ctx context.Context) error {
	for p := range r.jobs.Registry.Partitions() {
		after := ""
		for {
			rows, next, err := r.jobs.Registry.JobRows(ctx, p, r.job.ID, after, jobRowsPage)
			if err != nil {
				return err
			}
			for i := range rows {
				more, err := r.startDevice(ctx, &rows[i])
				if err != nil || !more {
					return err
				}
			}
			if next == "" {
				break
			}
			after = next
		}
	}
	return nil
}

// startDevice starts the step of one device, if it can start. It reports false when the
// job has changed.
func (r *jobRun) startDevice(ctx context.Context, row *devices.JobDevice) (bool, error) {
	if row.Row.Status.Ended() || r.isInFlight(row.Entity) {
		return true, nil
	}
	if row.Row.Status == device.JobRunning {
		return r.startStep(ctx, row, r.endOrphan)
	}
	if r.closeAction() != "" || r.halted() {
		return false, nil
	}
	if row.Outside {
		return r.startStep(ctx, row, r.skip)
	}
	if r.job.Group != "" && r.jobs.checkPatch.Load() == nil {
		return false, nil // the node is still starting, and knows neither protected tags nor sensors
	}
	if r.job.Type == device.JobTwin {
		return r.startStep(ctx, row, r.patchTwin)
	}
	if r.job.Type == device.JobMessage {
		return r.startStep(ctx, row, r.sendMessage)
	}
	if !row.Online || !r.ready(row.Entity) {
		return true, nil
	}
	return r.startStep(ctx, row, r.callMethod)
}

func (r *jobRun) isInFlight(entity string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.inFlight[entity]
}

// ready reports whether a device may be called: it was not tried yet, or its retry is due.
func (r *jobRun) ready(entity string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	at, waits := r.retryAt[entity]
	return !waits || !r.jobs.Now().Before(at)
}

// startStep runs a step in a goroutine, once a slot is free and the rate allows it.
func (r *jobRun) startStep(ctx context.Context, row *devices.JobDevice, step func(context.Context, *devices.JobDevice)) (bool, error) {
	if r.job.Rate > 0 && row.Row.Status == device.JobScheduled && !row.Outside {
		if more, err := r.throttle(ctx); err != nil || !more {
			return more, err
		}
	}
	select {
	case r.slots <- struct{}{}:
	case <-r.interrupted:
		return false, nil
	case <-ctx.Done():
		return false, ctx.Err()
	}
	r.progressed = true
	r.mu.Lock()
	r.inFlight[row.Entity] = true
	r.mu.Unlock()
	r.group.Go(func() {
		step(ctx, row)
		<-r.slots
		r.mu.Lock()
		delete(r.inFlight, row.Entity)
		last := len(r.inFlight) == 0
		r.mu.Unlock()
		if last {
			select {
			case r.idle <- struct{}{}:
			default:
			}
		}
	})
	return true, nil
}

// throttle waits until the rate allows the next device to start.
func (r *jobRun) throttle(ctx context.Context) (bool, error) {
	now := r.jobs.Now()
	wait := r.nextStart.Sub(now)
	if wait > 0 {
		t := time.NewTimer(wait)
		defer t.Stop()
		select {
		case <-ctx.Done():
			return false, ctx.Err()
		case <-r.interrupted:
			return false, nil
		case <-t.C:
		}
		now = r.nextStart
	}
	r.nextStart = now.Add(time.Second / time.Duration(r.job.Rate))
	return true, nil
}

// appendStep appends a record for one device and returns the core's reply. Without a reply
// it appends the record again, since the core ignores a step that it has seen.
func (r *jobRun) appendStep(ctx context.Context, row *devices.JobDevice, action string, body []byte, h ...partition.Header) (partition.Reply, error) {
	id, module := row.Ref()
	job := r.snapshot()
	h = append(h, partition.Header{Key: device.HeaderJob, Value: []byte(job.ID)}, partition.Header{Key: device.HeaderAction, Value: []byte(action)})
	if module != "" {
		h = append(h, partition.Header{Key: device.HeaderModule, Value: []byte(module)})
	}
	for {
		reply, err := r.jobs.Registry.Call(ctx, device.KindJobStep, id, body, h[:len(h):len(h)])
		if err == nil {
			r.count(reply)
			return reply, nil
		}
		if errors.Is(err, device.ErrJobNotFound) || errors.Is(err, device.ErrFormat) || !pause.For(ctx, retryDelay/4) {
			return reply, err
		}
	}
}

// count adds a result to the counts, so that the halt threshold holds between two scans.
func (r *jobRun) count(reply partition.Reply) {
	if !reply.Changed || reply.Row == nil || !reply.Row.Status.Ended() {
		return
	}
	r.jobs.ended.WithLabelValues(string(reply.Row.Status)).Inc()
	r.mu.Lock()
	r.counts.Add(reply.Row.Status, +1)
	r.mu.Unlock()
}

// driverHeader names the method call that a record belongs to.
func driverHeader(token string) partition.Header {
	return partition.Header{Key: device.HeaderSession, Value: []byte(token)}
}

// skip has the core cancel a device that has left the job's group. The job need not wait for such a device
// to come online.
func (r *jobRun) skip(ctx context.Context, row *devices.JobDevice) {
	_, _ = r.appendStep(ctx, row, device.StepSkip, nil) // after a failure, the next scan finds the row again
}

// patchTwin has the core change the device's twin, which it does exactly once.
func (r *jobRun) patchTwin(ctx context.Context, row *devices.JobDevice) {
	job := r.snapshot()
	body, ifMatch, err := job.TwinChange()
	if err == nil && job.Group != "" && !r.mayPatch(ctx, &job, row, body) {
		return
	}
	if err != nil {
		r.fail(ctx, row, "", device.ErrorName(err), err.Error())
		return
	}
	var h []partition.Header
	if _, err := r.appendStep(ctx, row, device.StepApply, body, devices.IfMatch(h, ifMatch)...); err != nil && ctx.Err() == nil {
		r.jobs.Logger.Warn("cannot write a job's twin update to the log; one device may not have received it, so check the job's results", "job", job.ID, "err", err)
	}
}

// mayCall reports whether the job may send a message or a method call to a device now. It fails a refused row.
func (r *jobRun) mayCall(ctx context.Context, job *device.Job, row *devices.JobDevice, pollable bool) bool {
	err := r.jobs.Devices.CheckCall(ctx, device.ParseRef(row.Entity), job.Group, pollable)
	if errors.Is(err, protect.ErrRefused) || errors.Is(err, device.ErrArgument) {
		r.fail(ctx, row, "", device.ErrorName(device.ErrArgument), err.Error())
	} else if err != nil {
		pause.For(ctx, retryDelay) // the next scan finds the row again
	}
	return err == nil
}

// sendMessage has the core queue the job's message for the device, which the core does exactly once.
func (r *jobRun) sendMessage(ctx context.Context, row *devices.JobDevice) {
	job := r.snapshot()
	id, _ := row.Ref() // appendStep adds the module
	c, err := job.Command(device.Ref{Device: id}, r.jobs.Now())
	if err != nil {
		r.fail(ctx, row, "", device.ErrorName(err), err.Error())
		return
	}
	if !r.mayCall(ctx, &job, row, c.Topic == "") {
		return
	}
	if _, err := r.appendStep(ctx, row, device.StepSend, c.Body, r.jobs.Registry.CommandHeaders(&c)...); err != nil && ctx.Err() == nil {
		r.jobs.Logger.Warn("cannot write a job's cloud-to-device message to the log; one device may not have received it, so check the job's results", "job", job.ID, "err", err)
	}
}

// callMethod appends the intent, calls the method and appends the result. After a crash
// between the two records the result is unknown, and the call is not repeated.
func (r *jobRun) callMethod(ctx context.Context, row *devices.JobDevice) {
	job := r.snapshot()
	if !r.mayCall(ctx, &job, row, false) {
		return
	}
	method, err := job.MethodCall(device.ParseRef(row.Entity))
	if err != nil {
		r.fail(ctx, row, "", device.ErrorName(err), err.Error())
		return
	}
	if job.Group != "" {
		method.ConnectTimeout = 0 // the device could leave the group while the call waits; the job tries again instead
	}
	// No intent for a device that can't be called: after a crash its result would be
	// unknown.
	ready, err := r.jobs.Devices.Callable(ctx, device.ParseRef(row.Entity), method.Topic)
	switch {
	case errors.Is(err, device.ErrNotFound), errors.Is(err, device.ErrModuleNotFound):
		r.fail(ctx, row, "", device.ErrorName(err), err.Error())
		return
	case err != nil, !ready:
		r.retryLater(row.Entity)
		return
	}
	// The token tells this call from an earlier one of the same device, whose
	// records may come late.
	token := r.newCallToken()
	if reply, err := r.appendStep(ctx, row, device.StepCall, nil, driverHeader(token)); err != nil || !isDrivenBy(reply.Row, token) {
		return
	}
	result, err := r.jobs.Devices.InvokeMethod(ctx, device.ParseRef(row.Entity), method)
	switch {
	case err == nil:
		body, err := json.Marshal(device.JobResult{Status: result.Status, Payload: result.Payload})
		if err != nil {
			r.fail(ctx, row, token, device.ErrorName(device.ErrBadAnswer), err.Error())
			return
		}
		_, _ = r.appendStep(ctx, row, device.StepDone, body, driverHeader(token))
	case errors.Is(err, device.ErrNotOnline), errors.Is(err, device.ErrBusy):
		// It was not sent.
		r.retryLater(row.Entity)
		_, _ = r.appendStep(ctx, row, device.StepRelease, nil, driverHeader(token))
	case errors.Is(err, device.ErrUnavailable):
		r.fail(ctx, row, token, device.JobCodeUnknown, err.Error())
	case ctx.Err() != nil:
		// The node stops. The next process finds the intent.
	default:
		r.fail(ctx, row, token, device.ErrorName(err), err.Error())
	}
}

// retryLater has a device that is not ready tried again after a while.
func (r *jobRun) retryLater(entity string) {
	r.mu.Lock()
	r.retryAt[entity] = r.jobs.Now().Add(retryDelay)
	r.mu.Unlock()
}

// isDrivenBy reports whether the running method call of a row is the one of the token.
func isDrivenBy(row *device.JobRow, token string) bool {
	return row != nil && row.Status == device.JobRunning && row.Driver == token
}

// endOrphan ends a method call that is recorded as running and is not in flight. If this run
// has recorded it, the call was not sent and the device can be called again. If another one
// has, in a process that has crashed or had to leave the job, perhaps this one, the call may
// have been sent and counts as failed.
func (r *jobRun) endOrphan(ctx context.Context, row *devices.JobDevice) {
	if r.hasRecorded(row.Row.Driver) {
		_, _ = r.appendStep(ctx, row, device.StepRelease, nil, driverHeader(row.Row.Driver))
		return
	}
	r.fail(ctx, row, row.Row.Driver, device.JobCodeUnknown,
		fmt.Sprintf("the node stopped during the direct method call that started at %s; the device may or may not have run the method, and the call was not repeated", device.FormatTime(row.Row.Started)))
}

func (r *jobRun) fail(ctx context.Context, row *devices.JobDevice, token, code, description string) {
	body, err := json.Marshal(device.JobRowFailure{Code: code, Description: description})
	if err != nil {
		return
	}
	_, _ = r.appendStep(ctx, row, device.StepFail, body, driverHeader(token))
}

// newCallToken names a method call by this run and a number.
func (r *jobRun) newCallToken() string { return fmt.Sprintf("%s/%d", r.name, r.calls.Add(1)) }

// hasRecorded reports whether a token is of this run.
func (r *jobRun) hasRecorded(token string) bool { return strings.HasPrefix(token, r.name+"/") }
