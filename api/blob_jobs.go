package api

import (
	"context"
	"fmt"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

// BlobJobs runs imports and exports through blobs, one at a time. Its methods may be called
// from any goroutine and return errors that wrap those of package device or of this one.
type BlobJobs interface {
	// CreateBlobJob enqueues a job, or returns device.ErrJobQuota while another one has not
	// ended.
	CreateBlobJob(ctx context.Context, j BlobJob, a device.Audit) (BlobJob, error)
	// CancelBlobJob ends a job; one that was cancelled before stays so. Others that have
	// ended are device.ErrJobEnded.
	CancelBlobJob(ctx context.Context, id string, a device.Audit) error
	// BlobJob returns a job or device.ErrJobNotFound.
	BlobJob(ctx context.Context, id string) (BlobJob, error)
	// BlobJobs returns the jobs that are remembered, the newest first.
	BlobJobs(ctx context.Context) ([]BlobJob, error)
}

func (s *Service) blobJobRoutes(c *rest.Call) map[string]operation {
	switch {
	case len(c.Path) == 1:
		return map[string]operation{http.MethodGet: {"list_blob_jobs", credential.RegistryRead, s.listBlobJobs}}
	case len(c.Path) == 2 && c.Word(1, "create"):
		return map[string]operation{http.MethodPost: {"create_blob_job", credential.RegistryWrite, s.createBlobJob}}
	case len(c.Path) == 2:
		return map[string]operation{
			http.MethodGet:    {"get_blob_job", credential.RegistryRead, s.getBlobJob},
			http.MethodDelete: {"cancel_blob_job", credential.RegistryWrite, s.cancelBlobJob},
		}
	}
	return nil
}

func (s *Service) createBlobJob(ctx context.Context, c *rest.Call) error {
	if s.blobJobs == nil {
		return fmt.Errorf("%w: import and export jobs that use blob storage are not enabled on this node; use gemello device import and gemello device export with local files", rest.ErrNotYet)
	}
	body, err := c.Body(maxBlobJobBody)
	if err != nil {
		return err
	}
	j, err := parseBlobJob(body)
	if err != nil {
		return err
	}
	j.ID = s.NewID()
	j, err = s.blobJobs.CreateBlobJob(ctx, j, c.Audit)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(blobJobOf(&j)))
}

func (s *Service) listBlobJobs(ctx context.Context, c *rest.Call) error {
	out := []blobJobJSON{}
	if s.blobJobs != nil {
		all, err := s.blobJobs.BlobJobs(ctx)
		if err != nil {
			return err
		}
		for i := range all {
			out = append(out, blobJobOf(&all[i]))
		}
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

func (s *Service) getBlobJob(ctx context.Context, c *rest.Call) error {
	if s.blobJobs == nil {
		return fmt.Errorf("%w: %s", device.ErrJobNotFound, c.Path[1])
	}
	j, err := s.blobJobs.BlobJob(ctx, c.Path[1])
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(blobJobOf(&j)))
}

func (s *Service) cancelBlobJob(ctx context.Context, c *rest.Call) error {
	if s.blobJobs == nil {
		return fmt.Errorf("%w: %s", device.ErrJobNotFound, c.Path[1])
	}
	if err := s.blobJobs.CancelBlobJob(ctx, c.Path[1], c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}
