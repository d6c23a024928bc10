package ingest

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/device/enrollment"
)

// RegistrationTooLarge returns the response to a request of more than MaxRegistrationBytes, which a
// protocol sends without asking the registrar.
func RegistrationTooLarge(now time.Time) RegistrationResponse {
	return RegistrationError(400004, fmt.Sprintf("The request is too large. The payload may have at most %d KiB.", enrollment.MaxPayload>>10), now)
}
