package api

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

// Jobs schedules work on many devices (azure-iot-wire 5.6, 8). Its methods may be
// called from any goroutine and return errors that wrap those of package device
// or of this one.
type Jobs interface {
	CreateJob(ctx context.Context, j device.Job, a device.Audit) (device.JobView, error)
	CancelJob(ctx context.Context, id string, a device.Audit) (device.JobView, error)
	Job(ctx context.Context, id string) (device.JobView, error)
	// Jobs returns up to limit jobs of a type and status, "" for any, with ids
	// above after, in order of id.
	Jobs(ctx context.Context, t device.JobType, s device.JobStatus, after string, limit int) ([]device.JobView, error)
}

// Limits of a listing of jobs.
const (
	maxJobsPage     = 1000
	defaultJobsPage = 100
)

func (s *Service) jobRoutes(c *rest.Call) map[string]operation {
	switch {
	case len(c.Path) == 3 && c.Word(2, "query") && c.R.Method == http.MethodGet:
		return map[string]operation{http.MethodGet: {"list_jobs", credential.ServiceConnect, s.listJobs}}
	case len(c.Path) == 3:
		return map[string]operation{
			http.MethodPut: {"create_job", credential.ServiceConnect, s.createJob},
			http.MethodGet: {"get_job", credential.ServiceConnect, s.getJob},
		}
	case len(c.Path) == 4 && c.Word(3, "cancel"):
		return map[string]operation{http.MethodPost: {"cancel_job", credential.ServiceConnect, s.cancelJob}}
	}
	return nil
}

func (s *Service) createJob(ctx context.Context, c *rest.Call) error {
	return createJob(ctx, c, s.azureJobs(), c.Path[2])
}

func (a *Admin) createJob(ctx context.Context, c *rest.Call) error {
	return createJob(ctx, c, a.jobsOf(c), c.Path[3])
}

func createJob(ctx context.Context, c *rest.Call, jobs Jobs, id string) error {
	if jobs == nil {
		return fmt.Errorf("%w: this node does not serve jobs", rest.ErrNotYet)
	}
	body, err := c.Body(device.MaxJobBody)
	if err != nil {
		return err
	}
	j, err := device.ParseJob(id, body)
	if err == nil && c.Word(0, "api") { // Azure's SDKs send null for a condition that was not given
		err = rest.DecodeJSON(body, &struct {
			Condition string `json:"queryCondition" limit:"nonempty"`
		}{})
	}
	if err != nil {
		return err
	}
	v, err := jobs.CreateJob(ctx, j, c.Audit)
	return replyJob(c, &v, err)
}

func (s *Service) getJob(ctx context.Context, c *rest.Call) error {
	return getJob(ctx, c, s.azureJobs(), c.Path[2])
}

func (a *Admin) getJob(ctx context.Context, c *rest.Call) error {
	return getJob(ctx, c, a.jobsOf(c), c.Path[3])
}

func getJob(ctx context.Context, c *rest.Call, jobs Jobs, id string) error {
	if jobs == nil {
		return fmt.Errorf("%w: this node does not serve jobs", rest.ErrNotYet)
	}
	v, err := jobs.Job(ctx, id)
	return replyJob(c, &v, err)
}

func (s *Service) cancelJob(ctx context.Context, c *rest.Call) error {
	return cancelJob(ctx, c, s.azureJobs(), c.Path[2])
}

func (a *Admin) cancelJob(ctx context.Context, c *rest.Call) error {
	return cancelJob(ctx, c, a.jobsOf(c), c.Path[3])
}

func cancelJob(ctx context.Context, c *rest.Call, jobs Jobs, id string) error {
	if jobs == nil {
		return fmt.Errorf("%w: this node does not serve jobs", rest.ErrNotYet)
	}
	v, err := jobs.CancelJob(ctx, id, c.Audit)
	return replyJob(c, &v, err)
}

func replyJob(c *rest.Call, v *device.JobView, err error) error {
	if err != nil {
		return err
	}
	b, err := v.AppendJSON(nil)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, b)
}

func (s *Service) listJobs(ctx context.Context, c *rest.Call) error {
	return listJobs(ctx, c, s.azureJobs())
}

func (a *Admin) listJobs(ctx context.Context, c *rest.Call) error {
	return listJobs(ctx, c, a.jobsOf(c))
}

// listJobs answers a page of jobs. Page size and continuation come as headers
// or, from older clients, in the query string.
func listJobs(ctx context.Context, c *rest.Call, jobs Jobs) error {
	if jobs == nil {
		return fmt.Errorf("%w: this node does not serve jobs", rest.ErrNotYet)
	}
	v := c.R.URL.Query()
	first := func(header, parameter string) string {
		if h := c.R.Header.Get(header); h != "" {
			return h
		}
		return v.Get(parameter)
	}
	limit, err := rest.PageSize(first("x-ms-max-item-count", "pageSize"), defaultJobsPage, maxJobsPage)
	if err != nil {
		return err
	}
	after := ""
	if text := first("x-ms-continuation", "continuationToken"); text != "" {
		b, err := base64.RawURLEncoding.DecodeString(text)
		if err != nil || device.ValidID(string(b)) != nil {
			return fmt.Errorf("%w: the continuation token does not belong to a job listing; list the jobs again without the token", device.ErrArgument)
		}
		after = string(b)
	}
	kind, status, err := jobFilter(v.Get("jobType"), v.Get("jobStatus"))
	if err != nil {
		return err
	}
	page, err := jobs.Jobs(ctx, kind, status, after, limit+1)
	if err != nil {
		return err
	}
	h := c.W.Header()
	h.Set("x-ms-item-type", "JobResponse")
	if len(page) > limit {
		page = page[:limit]
		h.Set("x-ms-continuation", base64.RawURLEncoding.EncodeToString([]byte(page[limit-1].ID)))
	}
	body := []byte{'['}
	for i := range page {
		if i > 0 {
			body = append(body, ',')
		}
		if body, err = page[i].AppendJSON(body); err != nil {
			return err
		}
	}
	return c.Reply(http.StatusOK, append(body, ']'))
}

// jobFilter reads a type and status of jobs; clients spell some in other ways.
func jobFilter(kind, status string) (t device.JobType, s device.JobStatus, err error) {
	for _, known := range []device.JobType{device.JobTwin, device.JobMethod, device.JobMessage} {
		if strings.EqualFold(kind, string(known)) {
			t = known
		}
	}
	if kind != "" && t == "" && !strings.EqualFold(kind, "unknown") {
		return "", "", fmt.Errorf("%w: jobType must be %s, %s or (in the admin API) %s, not %.40q", device.ErrArgument, device.JobTwin, device.JobMethod, device.JobMessage, kind)
	}
	switch status = strings.ToLower(status); status {
	case "finished":
		s = device.JobCompleted
	case "canceled":
		s = device.JobCancelled
	case "enqueued", "pending":
		s = device.JobQueued
	case "", "unknown":
	default:
		s = device.JobStatus(status)
		switch s {
		case device.JobQueued, device.JobScheduled, device.JobRunning, device.JobCompleted, device.JobFailed, device.JobCancelled:
		default:
			return "", "", fmt.Errorf("%w: jobStatus must be queued, scheduled, running, completed, failed or cancelled, not %.40q", device.ErrArgument, status)
		}
	}
	return t, s, nil
}
