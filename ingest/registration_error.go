package ingest

import (
	"crypto/rand"
	"encoding/json"
	"time"
)

// RegistrationError returns an error response of the provisioning service (azure-iot-wire 10.1).
// code has six digits, of which the first three are the HTTP status.
func RegistrationError(code int, message string, now time.Time) RegistrationResponse {
	body, _ := json.Marshal(struct { // strings and numbers always encode
		Code       int    `json:"errorCode"`
		TrackingID string `json:"trackingId"`
		Message    string `json:"message"`
		Timestamp  string `json:"timestampUtc"`
	}{code, rand.Text(), message, now.UTC().Format("2006-01-02T15:04:05.0000000Z")})
	return RegistrationResponse{Status: code / 1000, Body: body}
}
