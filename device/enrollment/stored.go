package enrollment

import (
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/plainjson"
)

// Records of the device log (docs/internals/formats/provisioning.md).
const (
	KindEnrollment   = "enrollment"   // body: the individual enrollment in its stored form
	KindRegistration = "registration" // body: the registration in its stored form

	HeaderID = "id" // the Key of the registration ID

	// Values of device.HeaderAction. The action of a record that stores a registration is its status.
	ActionCreate = "create"
	ActionChange = "change"
	ActionDelete = "delete" // body: empty
)

// Versions of the stored form.
const (
	storedVersion = 1
	// issuingVersion is for an enrollment that issues certificates.
	issuingVersion = 2
)

// maxStored limits the stored form, which must fit into one record of the log.
const maxStored = 512 << 10

// The stored form of each type is its JSON with the member "version".
type (
	storedEnrollment struct {
		Version int `json:"version"`
		Enrollment
	}
	storedRegistration struct {
		Version int `json:"version"`
		Registration
	}
)

// Encode returns the stored form of the enrollment.
func (e *Enrollment) Encode() ([]byte, error) {
	return encode(KindEnrollment, &storedEnrollment{e.version(), *e})
}

func (e *Enrollment) version() int {
	if e.IssuesCertificates() {
		return issuingVersion
	}
	return storedVersion
}

// Encode returns the stored form of the registration.
func (r *Registration) Encode() ([]byte, error) {
	return encode(KindRegistration, &storedRegistration{storedVersion, *r})
}

// Decode reads the stored form of an enrollment. The error wraps device.ErrCorrupt.
func Decode(b []byte) (Enrollment, error) {
	var s storedEnrollment
	err := decode(KindEnrollment, b, &s, &s.Version, s.version)
	return s.Enrollment, err
}

// DecodeRegistration reads the stored form of a registration. The error wraps device.ErrCorrupt.
func DecodeRegistration(b []byte) (Registration, error) {
	var s storedRegistration
	err := decode(KindRegistration, b, &s, &s.Version, func() int { return storedVersion })
	return s.Registration, err
}

func encode(kind string, stored any) ([]byte, error) {
	text, err := plainjson.Marshal(stored) // twins and payloads keep their text, and so their size
	if err != nil {
		return nil, fmt.Errorf("%w: cannot encode the %s: %w", device.ErrArgument, kind, err)
	}

	if size := len(text) + len("\n"); size > maxStored {
		return nil, fmt.Errorf("%w: the %s has %d bytes; at most %d can be stored", device.ErrTooLarge, kind, size, maxStored)
	}
	return text, nil
}

// decode fills stored, and then compares its version with the version that want returns for the content.
func decode(kind string, b []byte, stored any, version *int, want func() int) error {
	if err := json.Unmarshal(b, stored); err != nil {
		return fmt.Errorf("%w: cannot decode a stored %s: %w", device.ErrCorrupt, kind, err)
	}
	if *version != want() {
		return fmt.Errorf("%w: a stored %s has the unknown format version %d", device.ErrCorrupt, kind, *version)
	}
	return nil
}

// Match checks the condition of a change against the etag of the stored object: "" and "*" match
// every etag. The error wraps device.ErrPrecondition.
func Match(id, etag, ifMatch string) error {
	if ifMatch == "" || ifMatch == "*" || ifMatch == etag {
		return nil
	}
	return fmt.Errorf("%w: the current etag of %s is %s, not %.80q; read the current version and try again", device.ErrPrecondition, id, etag, ifMatch)
}
