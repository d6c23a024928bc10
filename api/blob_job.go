package api

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

// The types and statuses of jobs on blobs, as the wire spells them.
const (
	BlobJobImport = "import"
	BlobJobExport = "export"

	BlobJobEnqueued  = "enqueued"
	BlobJobRunning   = "running"
	BlobJobCompleted = "completed"
	BlobJobFailed    = "failed"
	BlobJobCancelled = "cancelled"
)

// Names of blobs when a job gives none.
const (
	DevicesBlob        = "devices.txt"
	ConfigurationsBlob = "configurations.txt"
	ImportErrorsBlob   = "importErrors.log"
)

const (
	// maxBlobJobBody bounds the request for a job: two addresses with a SAS each.
	maxBlobJobBody = 64 << 10
	maxBlobName    = 1024 // characters, as in Azure Storage
)

// BlobJob imports devices from a blob or exports them to one (azure-iot-wire 5.7).
type BlobJob struct {
	ID   string `json:"jobId"`
	Type string `json:"type"`
	// Input and Output are the addresses of containers, with a SAS until the job has ended.
	Input  string `json:"inputBlobContainerUri,omitempty"`
	Output string `json:"outputBlobContainerUri"`
	// InputBlob has the devices to import; OutputBlob takes the devices, or the refused
	// lines of an import.
	InputBlob      string `json:"inputBlobName,omitempty"`
	OutputBlob     string `json:"outputBlobName"`
	WithoutKeys    bool   `json:"excludeKeysInExport,omitempty"`
	Configurations bool   `json:"includeConfigurations,omitempty"`
	// ConfigurationsBlob has the configurations, or takes them.
	ConfigurationsBlob string `json:"configurationsBlobName,omitempty"`

	Status   string    `json:"status"`
	Progress int       `json:"progress"` // percent
	Started  time.Time `json:"startTimeUtc,omitzero"`
	Ended    time.Time `json:"endTimeUtc,omitzero"`
	Reason   string    `json:"failureReason,omitempty"`
}

// Over reports whether nothing follows the job's status.
func (j *BlobJob) Over() bool {
	return j.Status == BlobJobCompleted || j.Status == BlobJobFailed || j.Status == BlobJobCancelled
}

// parseBlobJob reads the request for a job. The error wraps device.ErrFormat, ErrArgument
// or errContainer.
func parseBlobJob(body []byte) (BlobJob, error) {
	var in struct {
		Type           string  `json:"type"`
		Input          *string `json:"inputBlobContainerUri"`
		Output         *string `json:"outputBlobContainerUri"`
		InputBlob      *string `json:"inputBlobName"`
		OutputBlob     *string `json:"outputBlobName"`
		WithoutKeys    *bool   `json:"excludeKeysInExport"`
		Authentication *string `json:"storageAuthenticationType"`
		Configurations *bool   `json:"includeConfigurations"`
		ConfigsBlob    *string `json:"configurationsBlobName"`
	}
	if err := rest.DecodeText(body, 1, &in); err != nil {
		return BlobJob{}, err
	}
	if a := text(in.Authentication); a != "" && !strings.EqualFold(a, "keyBased") {
		return BlobJob{}, fmt.Errorf("%w: storageAuthenticationType %.40q is not supported because the hub has no managed identity; use keyBased, with container URLs that include a SAS token", device.ErrArgument, a)
	}
	j := BlobJob{
		Type: strings.ToLower(in.Type), Output: text(in.Output), OutputBlob: text(in.OutputBlob),
		WithoutKeys: in.WithoutKeys != nil && *in.WithoutKeys, Configurations: in.Configurations != nil && *in.Configurations,
	}
	named := map[string]*string{"outputBlobName": &j.OutputBlob}
	switch j.Type {
	case BlobJobExport:
		j.OutputBlob = cmp.Or(j.OutputBlob, DevicesBlob)
	case BlobJobImport:
		j.Input, j.InputBlob = text(in.Input), cmp.Or(text(in.InputBlob), DevicesBlob)
		j.OutputBlob = cmp.Or(j.OutputBlob, ImportErrorsBlob)
		named["inputBlobName"] = &j.InputBlob
		if err := checkContainer("inputBlobContainerUri", j.Input); err != nil {
			return BlobJob{}, err
		}
		if j.Input == j.Output && j.InputBlob == j.OutputBlob {
			return BlobJob{}, fmt.Errorf("%w: the import's error log would overwrite the input blob %.80q; choose another outputBlobName", device.ErrArgument, j.InputBlob)
		}
	default:
		return BlobJob{}, fmt.Errorf("%w: the job type must be %s or %s, not %.40q", device.ErrArgument, BlobJobImport, BlobJobExport, in.Type)
	}
	if err := checkContainer("outputBlobContainerUri", j.Output); err != nil {
		return BlobJob{}, err
	}
	if j.Configurations {
		j.ConfigurationsBlob = cmp.Or(text(in.ConfigsBlob), ConfigurationsBlob)
		named["configurationsBlobName"] = &j.ConfigurationsBlob
		if j.ConfigurationsBlob == j.OutputBlob {
			return BlobJob{}, fmt.Errorf("%w: outputBlobName and configurationsBlobName must differ, but both are %.80q", device.ErrArgument, j.OutputBlob)
		}
	}
	for member, name := range named {
		if len(*name) > maxBlobName || strings.ContainsFunc(*name, func(r rune) bool { return r < ' ' }) {
			return BlobJob{}, fmt.Errorf("%w: %s must have 1 to %d characters and no control characters", device.ErrArgument, member, maxBlobName)
		}
	}
	return j, nil
}

// checkContainer refuses what can't be the address of a container. Its errors don't repeat
// the address, which has a SAS.
func checkContainer(member, address string) error {
	u, err := url.Parse(address)
	switch {
	case address == "":
		return fmt.Errorf("%w: the request has no container URL in the field %s", rest.ErrContainer, member)
	case err != nil, u.Scheme != "https" && u.Scheme != "http", u.Host == "", strings.Trim(u.Path, "/") == "":
		return fmt.Errorf("%w: %s must be a container URL such as https://HOST/CONTAINER?SAS", rest.ErrContainer, member)
	case u.User != nil, u.Fragment != "":
		return fmt.Errorf("%w: the URL in %s must not contain a user name or a fragment", rest.ErrContainer, member)
	}
	return nil
}

// WithoutSAS is what others see of a container's address: whoever may read jobs may
// not write to their containers for that.
func WithoutSAS(address string) string {
	address, _, _ = strings.Cut(address, "?")
	return address
}

// blobJobJSON is a job as answers show it.
type blobJobJSON struct {
	BlobJob
	Input          string  `json:"inputBlobContainerUri,omitempty"`
	Output         string  `json:"outputBlobContainerUri"`
	Authentication string  `json:"storageAuthenticationType"`
	WithoutKeys    bool    `json:"excludeKeysInExport"`
	Started        *string `json:"startTimeUtc,omitempty"`
	Ended          *string `json:"endTimeUtc,omitempty"`
}

func blobJobOf(j *BlobJob) blobJobJSON {
	out := blobJobJSON{BlobJob: *j, Input: WithoutSAS(j.Input), Output: WithoutSAS(j.Output), Authentication: "keyBased", WithoutKeys: j.WithoutKeys}
	for _, t := range []struct {
		at   time.Time
		into **string
	}{{j.Started, &out.Started}, {j.Ended, &out.Ended}} {
		if !t.at.IsZero() {
			text := device.FormatTime(t.at)
			*t.into = &text
		}
	}
	return out
}
