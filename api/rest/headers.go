package rest

import (
	"net/http"
	"strings"
	"unicode/utf8"
)

// OwnHeaders gives the hub's own headers the names that azure-iot-wire has for
// them: SDKs generated from Azure's descriptions look for x-ms-command-statuscode
// as it is written there, and Header.Set has made X-Ms-Command-Statuscode of it.
func OwnHeaders(h http.Header) {
	for name, values := range h {
		if lower := strings.ToLower(name); lower != name && (strings.HasPrefix(lower, "x-ms-") || strings.HasPrefix(lower, "iothub-")) {
			delete(h, name)
			h[lower] = values
		}
	}
}

// HeaderText is a header's value as UTF-8. Node sends other letters as ISO 8859-1.
func HeaderText(v string) string {
	if utf8.ValidString(v) {
		return v
	}
	r := make([]rune, len(v))
	for i := range len(v) {
		r[i] = rune(v[i])
	}
	return string(r)
}
