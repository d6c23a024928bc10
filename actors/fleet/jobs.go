package fleet

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// jobCall appends a record of a job and returns the core's answer.
func (js *JobRunner) jobCall(ctx context.Context, kind, key, id, action string, body []byte, h ...partition.Header) (partition.Reply, error) {
	h = append(h, partition.Header{Key: device.HeaderJob, Value: []byte(id)}, partition.Header{Key: device.HeaderAction, Value: []byte(action)})
	return js.Registry.Call(ctx, kind, key, body, h)
}

// CreateJob schedules a job. The error wraps device.ErrArgument when its
// condition can't be read, ErrJobExists or ErrJobQuota.
func (js *JobRunner) CreateJob(ctx context.Context, j device.Job, a device.Audit) (device.JobView, error) {
	if _, err := query.ParseCondition(j.Where()); err != nil {
		return device.JobView{}, fmt.Errorf("%w: invalid queryCondition: %w", device.ErrArgument, err)
	}
	done, err := takeTurn(ctx, &js.creating, j.Group)
	if err != nil {
		return device.JobView{}, err
	}
	defer done()
	if err := js.checkRoom(ctx, &j); err != nil {
		return device.JobView{}, err
	}
	if j.Twin, err = js.Registry.SealPasswords(j.Twin); err != nil {
		return device.JobView{}, err
	}
	body, err := json.Marshal(&j)
	if err != nil {
		return device.JobView{}, err
	}
	r, err := js.jobCall(ctx, device.KindJob, device.JobKey(j.ID), j.ID, device.JobActionCreate, body, devices.AuditHeaders(a)...)
	if err != nil {
		return device.JobView{}, err
	}
	js.signal()
	return device.JobView{Job: *r.Job, Fresh: true}, nil
}

// checkRoom returns an error if the hub cannot take a new job.
func (js *JobRunner) checkRoom(ctx context.Context, j *device.Job) error {
	all, err := js.allJobs(ctx)
	if err != nil {
		return err
	}
	active, byGroup, kept := 0, groupCounts{}, jobSize(j)
	for i := range all {
		if all[i].Group == j.Group {
			kept += jobSize(&all[i])
		}
		if !all[i].Status.Ended() {
			active++
			byGroup[all[i].Group]++
		}
	}
	if err := cmp.Or(byGroup.checkShare(j.Group, "jobs"), checkKept(j.Group, kept, "jobs", js.History)); err != nil {
		return fmt.Errorf("%w: %w", device.ErrJobQuota, err)
	}
	if active >= device.MaxActiveJobs {
		return fmt.Errorf("%w: %d jobs are still active; wait for one to finish or cancel one", device.ErrJobQuota, active)
	}
	return nil
}

// CancelJob ends a job: devices that it has not started stay as they are. The error
// wraps device.ErrJobNotFound or ErrJobEnded.
func (js *JobRunner) CancelJob(ctx context.Context, id string, a device.Audit) (device.JobView, error) {
	if _, err := js.jobCall(ctx, device.KindJob, device.JobKey(id), id, device.JobActionCancel, nil, devices.AuditHeaders(a)...); err != nil {
		return device.JobView{}, err
	}
	js.signal()
	return js.Job(ctx, id)
}

// Job returns a job with its figures, or device.ErrJobNotFound.
func (js *JobRunner) Job(ctx context.Context, id string) (device.JobView, error) {
	j, err := js.readJob(ctx, id)
	if err != nil {
		return device.JobView{}, err
	}
	return js.view(ctx, j)
}

func (js *JobRunner) view(ctx context.Context, j *device.Job) (device.JobView, error) {
	parts, err := js.jobParts(ctx, j.ID)
	if err != nil {
		return device.JobView{}, err
	}
	return device.JobView{Job: *j, Counts: sumParts(parts)}, nil
}

func (js *JobRunner) readJob(ctx context.Context, id string) (*device.Job, error) {
	j, err := registry.ReadDevice(ctx, js.Registry, device.JobKey(id), getJob{id})
	if err == nil && j == nil {
		err = fmt.Errorf("%w: %s", device.ErrJobNotFound, id)
	}
	return j, err
}

// jobParts returns what each partition knows of a job.
func (js *JobRunner) jobParts(ctx context.Context, id string) ([]device.JobPart, error) {
	return registry.AskAll(ctx, js.Registry, getJobPart{id})
}

func (js *JobRunner) jobPart(ctx context.Context, p int32, id string) (device.JobPart, error) {
	return registry.Ask(ctx, js.Registry, p, getJobPart{id})
}

func sumParts(parts []device.JobPart) (sum device.JobCounts) {
	for i := range parts {
		sum.Sum(parts[i].Counts)
	}
	return sum
}

// Jobs returns up to limit jobs of a type and status, "" for any, with ids above
// after, in order of id.
func (js *JobRunner) Jobs(ctx context.Context, t device.JobType, s device.JobStatus, after string, limit int) ([]device.JobView, error) {
	return js.list(ctx, limit, js.view, func(j *device.Job) bool { return listed(j, t, s, after) })
}

func listed(j *device.Job, t device.JobType, s device.JobStatus, after string) bool {
	return j.ID > after && (t == "" || j.Type == t) && (s == "" || j.Status == s)
}

// list returns the views of the first wanted jobs.
func (js *JobRunner) list(ctx context.Context, limit int, view func(context.Context, *device.Job) (device.JobView, error), wanted func(*device.Job) bool) ([]device.JobView, error) {
	all, err := js.allJobs(ctx)
	if err != nil {
		return nil, err
	}
	var out []device.JobView
	for i := range all {
		j := &all[i]
		if !wanted(j) {
			continue
		}
		if len(out) == limit {
			break
		}
		v, err := view(ctx, j)
		if err != nil {
			return nil, err
		}
		out = append(out, v)
	}
	return out, nil
}

// allJobs returns the jobs of all partitions in order of id.
func (js *JobRunner) allJobs(ctx context.Context) ([]device.Job, error) {
	return js.jobsOf(ctx, nil)
}

// jobsOf returns the jobs of some partitions, or of all if which is nil, in order of id.
func (js *JobRunner) jobsOf(ctx context.Context, which func(partition int32) bool) ([]device.Job, error) {
	all, err := listAll(ctx, js.Registry, partitionsWhere(js.Registry, which), func(after *device.Job) registry.Request[[]device.Job] {
		return getJobs{after.ID, listPage}
	})
	slices.SortFunc(all, func(a, b device.Job) int { return cmp.Compare(a.ID, b.ID) })
	return all, err
}
