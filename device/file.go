package device

import (
	"encoding/json"
	"fmt"
	"time"
)

// FileNotice tells services that a device has uploaded a file (azure-iot-wire 3.1). Its JSON is
// what they read.
type FileNotice struct {
	DeviceID string    `json:"deviceId"`
	BlobURI  string    `json:"blobUri"`
	BlobName string    `json:"blobName"` // begins with the device id
	Updated  time.Time `json:"lastUpdatedTime"`
	Size     int64     `json:"blobSizeInBytes"`
	Enqueued time.Time `json:"enqueuedTimeUtc"`
}

// FileDelivery is a notice under a lock.
type FileDelivery struct {
	Lock string
	FileNotice
}

// FileNoticeTTL is how long a notice waits for a service unless the hub says otherwise.
const FileNoticeTTL = time.Hour

// AppendBinary appends the JSON of a notice.
func (n *FileNotice) AppendBinary(dst []byte) ([]byte, error) {
	b, err := json.Marshal(n)
	return append(dst, b...), err
}

// UnmarshalBinary reads the JSON of a notice. The error wraps ErrArgument.
func (n *FileNotice) UnmarshalBinary(b []byte) error {
	if err := json.Unmarshal(b, n); err != nil || n.BlobName == "" || n.Size < 0 {
		return fmt.Errorf("%w: cannot parse the file upload notification %.80q: %w", ErrArgument, b, err)
	}
	return nil
}
