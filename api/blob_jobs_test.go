package api

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

// oneBlobJob keeps the job that was created last.
type oneBlobJob struct {
	job  BlobJob
	made int
}

func (o *oneBlobJob) CreateBlobJob(_ context.Context, j BlobJob, a device.Audit) (BlobJob, error) {
	if o.made > 0 && !o.job.Over() {
		return BlobJob{}, fmt.Errorf("%w: wait", device.ErrJobQuota)
	}
	if a.Actor == "" {
		return BlobJob{}, device.ErrArgument
	}
	o.made++
	j.Status = BlobJobEnqueued
	o.job = j
	return j, nil
}

func (o *oneBlobJob) CancelBlobJob(_ context.Context, id string, _ device.Audit) error {
	if id != o.job.ID {
		return device.ErrJobNotFound
	}
	o.job.Status, o.job.Ended = BlobJobCancelled, time.Date(2030, 1, 2, 3, 4, 5, 600, time.UTC)
	return nil
}

func (o *oneBlobJob) BlobJob(_ context.Context, id string) (BlobJob, error) {
	if id != o.job.ID {
		return BlobJob{}, device.ErrJobNotFound
	}
	return o.job, nil
}

func (o *oneBlobJob) BlobJobs(context.Context) ([]BlobJob, error) {
	if o.made == 0 {
		return nil, nil
	}
	return []BlobJob{o.job}, nil
}

func TestAServiceWithoutBlobsSaysWhatDoesTheSame(t *testing.T) {
	b := newBench(t)
	if w := b.do("GET", "/jobs", ""); w.Code != 200 || w.Body.String() != "[]" {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	wantError(t, b.do("GET", "/jobs/j1", ""), 404, "JobNotFound")
	wantError(t, b.do("DELETE", "/jobs/j1", ""), 404, "JobNotFound")
	w := b.do("POST", "/jobs/create", `{"type":"export"}`)
	if wantError(t, w, 501, "NotImplemented"); !strings.Contains(w.Body.String(), "gemello device export") {
		t.Errorf("%s does not say what to do", w.Body)
	}
}

func TestLifeOfABlobJob(t *testing.T) {
	b := newBench(t)
	jobs := &oneBlobJob{}
	b.service.blobJobs = jobs
	const create = `{"type":"import","inputBlobContainerUri":"https://a.example/in?sig=1","outputBlobContainerUri":"https://a.example/out?sig=2","storageAuthenticationType":null}`
	got := b.must(200, "POST", "/jobs/create", create)
	id, _ := got["jobId"].(string)
	if id == "" || got["status"] != "enqueued" || got["type"] != "import" || got["progress"] != 0.0 ||
		got["inputBlobContainerUri"] != "https://a.example/in" || got["outputBlobContainerUri"] != "https://a.example/out" {
		t.Errorf("%v", got)
	}
	if j := jobs.job; j.Input != "https://a.example/in?sig=1" || j.InputBlob != "devices.txt" || j.OutputBlob != "importErrors.log" {
		t.Errorf("%+v", j)
	}
	wantError(t, b.do("POST", "/jobs/create", create), 403, "JobQuotaExceeded")
	if w := b.do("DELETE", "/jobs/"+id, ""); w.Code != 204 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	got = b.must(200, "GET", "/jobs/"+id, "")
	if got["status"] != "cancelled" || got["endTimeUtc"] != "2030-01-02T03:04:05.0000006Z" || got["startTimeUtc"] != nil {
		t.Errorf("%v", got)
	}
	if w := b.do("GET", "/jobs", ""); !strings.HasPrefix(w.Body.String(), `[{"jobId":"`+id) || strings.Contains(w.Body.String(), "sig=") {
		t.Errorf("%s", w.Body)
	}
}

func TestARequestForABlobJobIsChecked(t *testing.T) {
	const out = `,"outputBlobContainerUri":"https://a.example/c?sig=secret"`
	for _, tc := range []struct{ body, code string }{
		{`[`, "IotHubFormatError"},
		{`{}`, "ArgumentInvalid"},
		{`{"type":"backup"` + out + `}`, "ArgumentInvalid"},
		{`{"type":"export"}`, "BlobContainerValidationError"},
		{`{"type":"import"` + out + `}`, "BlobContainerValidationError"},
		{`{"type":"export","outputBlobContainerUri":"file:///etc/passwd"}`, "BlobContainerValidationError"},
		{`{"type":"export","outputBlobContainerUri":"https://a.example/?sig=secret"}`, "BlobContainerValidationError"},
		{`{"type":"export","outputBlobContainerUri":"https://secret@a.example/c"}`, "BlobContainerValidationError"},
		{`{"type":"export","outputBlobContainerUri":"https://a.example:secret/c"}`, "BlobContainerValidationError"},
		{`{"type":"export","storageAuthenticationType":"identityBased"` + out + `}`, "ArgumentInvalid"},
		{`{"type":"export","outputBlobName":"a\nb"` + out + `}`, "ArgumentInvalid"},
		{`{"type":"export","outputBlobName":"` + strings.Repeat("x", 1025) + `"` + out + `}`, "ArgumentInvalid"},
		{`{"type":"export","includeConfigurations":true,"configurationsBlobName":"devices.txt"` + out + `}`, "ArgumentInvalid"},
		{`{"type":"import","inputBlobContainerUri":"https://a.example/c?sig=secret","outputBlobName":"devices.txt"` + out + `}`, "ArgumentInvalid"},
	} {
		b := newBench(t)
		jobs := &oneBlobJob{}
		b.service.blobJobs = jobs
		w := b.do("POST", "/jobs/create", tc.body)
		wantError(t, w, 400, tc.code)
		if jobs.made > 0 || strings.Contains(w.Body.String(), "secret") {
			t.Errorf("%.200s: %d jobs, %s", tc.body, jobs.made, w.Body)
		}
	}
}

func FuzzBlobJobRequest(f *testing.F) {
	f.Add([]byte(`{"type":"export","outputBlobContainerUri":"https://a.example/c?sig=s","includeConfigurations":true}`))
	f.Add([]byte(`{"type":"IMPORT","inputBlobContainerUri":"http://[::1]:9/c/","outputBlobContainerUri":"https://a.example/c","inputBlobName":"x/y"}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		j, err := parseBlobJob(body)
		if err != nil {
			if rest.Classify(err).Status != 400 {
				t.Errorf("%q: %v", body, err)
			}
			return
		}
		if j.Output == "" || j.OutputBlob == "" || (j.Type == BlobJobImport) != (j.Input != "" && j.InputBlob != "") {
			t.Errorf("%q: %+v", body, j)
		}
	})
}
