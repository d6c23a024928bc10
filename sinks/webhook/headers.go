package webhook

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

var headerName = regexp.MustCompile("^[A-Za-z0-9!#$%&'*+.^_`|~-]+$")

// reservedHeaders belong to the connection or to the signature.
var reservedHeaders = []string{
	"Connection", "Content-Length", "Expect", "Host", "Keep-Alive", "Proxy-Authorization", "Proxy-Connection",
	"Te", "Trailer", "Transfer-Encoding", "Upgrade", "Webhook-Id", "Webhook-Signature", "Webhook-Timestamp",
}

// parseHeaders parses lines of the form NAME: VALUE. An error does not quote the line, which may
// contain a secret.
func parseHeaders(text string) (http.Header, error) {
	header := http.Header{}
	for i, line := range strings.Split(text, "\n") {
		if strings.TrimSpace(line) == "" {
			continue
		}
		name, value, found := strings.Cut(line, ":")
		name, value = http.CanonicalHeaderKey(strings.TrimSpace(name)), strings.TrimSpace(value)
		switch {
		case !found || !headerName.MatchString(name) || strings.ContainsFunc(value, unicode.IsControl):
			return nil, fmt.Errorf("line %d of the headers must have the form NAME: VALUE, without control characters", i+1)
		case slices.Contains(reservedHeaders, name):
			return nil, fmt.Errorf("line %d of the headers sets %s, which only the hub may set; remove the line", i+1, name)
		}
		header.Add(name, value)
	}
	return header, nil
}

// headerSecrets returns the values that an error must not repeat.
func headerSecrets(header http.Header) (secrets []string) {
	for name, values := range header {
		if name != "Content-Type" {
			secrets = append(secrets, values...)
		}
	}
	return secrets
}
