package api

import (
	"context"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

// GroupJobs reads jobs for a user who is limited to the devices of a condition. It finds only the jobs that
// were created with that condition, because another job's definition can name other devices. The counts
// leave out the devices that have left the group.
type GroupJobs interface {
	GroupJob(ctx context.Context, condition, id string) (device.JobView, error)
	GroupJobs(ctx context.Context, condition string, t device.JobType, s device.JobStatus, after string, limit int) ([]device.JobView, error)
}

// jobsOf returns the jobs that the user of a call can see and change, or nil if the node serves none.
func (a *Admin) jobsOf(c *rest.Call) Jobs {
	switch {
	case c.Group == nil:
		return a.o.Jobs
	case a.o.GroupJobs == nil:
		return nil
	}
	return limitedJobs{a.o.Jobs, a.o.GroupJobs, c.Group.String(), func(ctx context.Context, j *device.Job) error { return a.checkJob(ctx, c, j) }}
}

// limitedJobs is a limited user's view of the jobs.
type limitedJobs struct {
	all       Jobs
	own       GroupJobs
	condition string
	check     func(context.Context, *device.Job) error
}

func (l limitedJobs) CreateJob(ctx context.Context, j device.Job, a device.Audit) (device.JobView, error) {
	if err := l.check(ctx, &j); err != nil {
		return device.JobView{}, err
	}
	j.LimitTo(l.condition)
	return l.all.CreateJob(ctx, j, a)
}

func (l limitedJobs) CancelJob(ctx context.Context, id string, a device.Audit) (device.JobView, error) {
	if _, err := l.Job(ctx, id); err != nil {
		return device.JobView{}, err
	}
	if _, err := l.all.CancelJob(ctx, id, a); err != nil {
		return device.JobView{}, err
	}
	return l.Job(ctx, id)
}

func (l limitedJobs) Job(ctx context.Context, id string) (device.JobView, error) {
	return l.own.GroupJob(ctx, l.condition, id)
}

func (l limitedJobs) Jobs(ctx context.Context, t device.JobType, s device.JobStatus, after string, limit int) ([]device.JobView, error) {
	return l.own.GroupJobs(ctx, l.condition, t, s, after, limit)
}
