package destination

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

func TestErrorsOmitTheKeysThatS3Repeats(t *testing.T) {
	const access, secret = "q83vEjRWeJCr", "NFZ4kKvN/7xI0Vng"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprintf(w, "<Error><Code>InvalidAccessKeyId</Code><Message>bad %s and %s</Message></Error>", access, url.QueryEscape(secret))
	}))
	defer server.Close()
	b := newBucket(t, BucketOptions{Endpoint: server.URL, Region: "local", AccessKey: access, SecretKey: secret})
	if err := b.Check(t.Context()); err == nil || !strings.Contains(err.Error(), "bad *** and ***;") {
		t.Errorf("got %v", err)
	}
}
