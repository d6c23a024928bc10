package https

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/gemello/gemello/ingest"
)

// Errors of uploads.
var (
	ErrTooManyUploads  = errors.New("too many file uploads are in progress")
	ErrCorrelation     = errors.New("the upload's correlation ID was not issued to this device or has already been used")
	ErrCorrelationLate = errors.New("the upload's correlation ID has expired")
	// ErrNoFile says that a device has told of a file that is not there.
	ErrNoFile = errors.New("the uploaded file does not exist")
	// ErrNoEndpoint says that the hub takes no files.
	ErrNoEndpoint = errors.New("file upload is not configured on this hub")
)

// Upload is where a device may put a file (azure-iot-wire 3.1).
type Upload struct {
	CorrelationID string `json:"correlationId"`
	Host          string `json:"hostName"`
	Container     string `json:"containerName"`
	Blob          string `json:"blobName"`
	Token         string `json:"sasToken"` // begins with a question mark: devices append it as it is
}

// UploadEnd is what a device says of an upload.
type UploadEnd struct {
	CorrelationID string `json:"correlationId"`
	Success       bool   `json:"isSuccess"`
	Code          int    `json:"statusCode"`
	Description   string `json:"statusDescription"`
}

// files finds what a path behind …/files is for.
func (x *exchange) files(p []string) (method, operation string, handle func() (int, error)) {
	switch {
	case len(p) == 0:
		return http.MethodPost, "begin_upload", x.beginUpload
	case len(p) <= 2 && strings.EqualFold(p[0], "notifications"):
		x.file = ingest.Unescape(strings.Join(p[1:], ""))
		return http.MethodPost, "end_upload", x.endUpload
	}
	x.file = ingest.Unescape(strings.Join(p, "/"))
	return http.MethodGet, "begin_upload", x.beginUpload
}

// maxUploadBody bounds both requests, names of 1,024 characters included.
const maxUploadBody = 64 << 10

func (x *exchange) decode(v any) error {
	b, free, err := x.body(maxUploadBody)
	if err != nil {
		return err
	}
	defer free()
	if err := json.Unmarshal(b, v); err != nil {
		return fmt.Errorf("%w: the body of the file upload request is not valid JSON: %w", ingest.ErrInvalid, err)
	}
	return nil
}

// beginUpload answers POST …/files, and GET …/files/NAME of old devices.
func (x *exchange) beginUpload() (int, error) {
	in := struct {
		Blob string `json:"blobName"`
	}{x.file}
	if x.r.Method == http.MethodPost {
		if err := x.decode(&in); err != nil {
			return 0, err
		}
	}
	if in.Blob == "" {
		return 0, fmt.Errorf("%w: blobName is missing; set blobName to the name of the file to upload", ingest.ErrInvalid)
	}
	u, err := x.device.BeginUpload(x.ctx, in.Blob)
	if err != nil {
		return 0, err
	}
	b, err := json.Marshal(u)
	if err != nil {
		return 0, err
	}
	x.w.Header().Set("Content-Type", "application/json; charset=utf-8")
	x.w.WriteHeader(http.StatusOK)
	x.w.Write(b) // a client that has gone needs no answer
	return http.StatusOK, nil
}

// endUpload answers POST …/files/notifications, with the id in the path (Node) or in the body
// (Python, C#).
func (x *exchange) endUpload() (int, error) {
	var end UploadEnd
	if err := x.decode(&end); err != nil {
		return 0, err
	}
	if x.file != "" {
		end.CorrelationID = x.file
	}
	if err := x.device.EndUpload(x.ctx, end); err != nil {
		return 0, err
	}
	return http.StatusNoContent, nil
}
