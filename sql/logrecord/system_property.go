package logrecord

import (
	"encoding/json"
	"strings"

	"github.com/gemello/gemello/device"
)

// AuthMethod returns the value of iothub-connection-auth-method for the auth header of a record in
// the device log.
func AuthMethod(auth string) string {
	scope, kind, _ := strings.Cut(auth, ";")
	issuer := "iothub"
	if strings.HasPrefix(kind, "x509") {
		issuer = "external"
	}
	text, _ := json.Marshal(struct { // strings cannot fail
		Scope  string  `json:"scope"`
		Type   string  `json:"type"`
		Issuer string  `json:"issuer"`
		Rule   *string `json:"acceptingIpFilterRule"`
	}{scope, kind, issuer, nil})
	return string(text)
}

// SystemProperty returns the value that a header of the events topic has for a telemetry record
// of the device log, or "" if the message has no such value. It covers the headers that queries
// can read and that are not built-in columns.
func SystemProperty(header, auth string, bag device.Bag) string {
	switch header {
	case "iothub-connection-auth-method":
		if auth != "" {
			return AuthMethod(auth)
		}
	case "iothub-message-source":
		return "Telemetry"
	case "iothub-creation-time-utc":
		created, _ := bag.Property("$.ctime")
		return created
	case "dt-subject":
		component, _ := bag.Property("$.sub")
		return component
	}
	return ""
}
