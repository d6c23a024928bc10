package fleet

import (
	"context"
	"errors"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/pause"
)

// JobTagReaders returns the tags that the conditions of the jobs read, unless the jobs have ended.
func (js *JobRunner) JobTagReaders(ctx context.Context) (readers []protect.Reader, err error) {
	all, err := js.allJobs(ctx)
	for i := range all {
		if j := &all[i]; !j.Status.Ended() {
			readers = append(readers, protect.Reader{What: "the job " + j.ID, Tags: query.ConditionTags(j.Where()), Group: j.Group})
		}
	}
	return readers, err
}

// TagReaders is [JobRunner.JobTagReaders] for campaigns.
func (cs *Campaigns) TagReaders(ctx context.Context) (readers []protect.Reader, err error) {
	all, err := cs.campaignsOf(ctx, nil)
	for i := range all {
		if c := &all[i]; !c.Status.Ended() {
			readers = append(readers, protect.Reader{What: "the campaign " + c.ID, Tags: query.ConditionTags(c.Where(), c.Confirm), Group: c.Group})
		}
	}
	return readers, err
}

// PatchCheck returns an error that wraps [protect.ErrRefused] if a limited user must not make a change. After
// any other error, the job asks again later.
type PatchCheck func(context.Context, protect.Change) error

// mayPatch reports whether a limited user's job can change a twin now, and fails the device if the job never
// can. A reader that was stored after the job was created may depend on a tag of the patch.
func (r *jobRun) mayPatch(ctx context.Context, job *device.Job, row *devices.JobDevice, patch []byte) bool {
	tags, err := protect.Patched(patch)
	if err != nil {
		r.fail(ctx, row, "", device.ErrorName(err), err.Error())
		return false
	}
	if len(tags) == 0 {
		return true
	}
	id, module := row.Ref()
	err = (*r.jobs.checkPatch.Load())(ctx, protect.Change{Tags: tags, Twin: device.Ref{Device: id, Module: module}, Group: job.Group, Writable: job.WritableTags})
	if errors.Is(err, protect.ErrRefused) {
		r.fail(ctx, row, "", codeProtectedTag, err.Error())
	} else if err != nil {
		pause.For(ctx, retryDelay) // the next scan finds the row again
	}
	return err == nil
}
