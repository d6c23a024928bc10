package api

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/device"
)

// azureJobs is the view of the jobs under /jobs/v2. It hides message jobs, because Azure's clients
// cannot decode a job whose type they do not know, and one such job would break a whole listing.
type azureJobs struct{ all Jobs }

// azureJobs returns the jobs that the service API shows, or nil if the node serves no jobs.
func (s *Service) azureJobs() Jobs {
	if s.jobs == nil {
		return nil
	}
	return azureJobs{s.jobs}
}

func (z azureJobs) CreateJob(ctx context.Context, j device.Job, a device.Audit) (device.JobView, error) {
	if j.Type == device.JobMessage {
		return device.JobView{}, fmt.Errorf("%w: the job type must be %s or %s; to send a message to many devices, use the admin API or \"gemello job create-message\"", device.ErrArgument, device.JobTwin, device.JobMethod)
	}
	return z.all.CreateJob(ctx, j, a)
}

func (z azureJobs) CancelJob(ctx context.Context, id string, a device.Audit) (device.JobView, error) {
	if _, err := z.Job(ctx, id); err != nil {
		return device.JobView{}, err
	}
	return z.all.CancelJob(ctx, id, a)
}

func (z azureJobs) Job(ctx context.Context, id string) (device.JobView, error) {
	v, err := z.all.Job(ctx, id)
	if v.Type == device.JobMessage {
		return device.JobView{}, fmt.Errorf("%w: %s", device.ErrJobNotFound, id)
	}
	return v, err
}

// Jobs reads on until the page is full, because a short page means the end of the listing.
func (z azureJobs) Jobs(ctx context.Context, t device.JobType, s device.JobStatus, after string, limit int) ([]device.JobView, error) {
	if t == device.JobMessage {
		return nil, fmt.Errorf("%w: jobType must be %s or %s", device.ErrArgument, device.JobTwin, device.JobMethod)
	}
	var shown []device.JobView
	for len(shown) < limit {
		page, err := z.all.Jobs(ctx, t, s, after, limit)
		if err != nil {
			return nil, err
		}
		last := len(page) < limit
		if !last {
			after = page[limit-1].ID
		}
		shown = append(shown, slices.DeleteFunc(page, func(v device.JobView) bool { return v.Type == device.JobMessage })...)
		if last {
			break
		}
	}
	return shown[:min(len(shown), limit)], nil
}
