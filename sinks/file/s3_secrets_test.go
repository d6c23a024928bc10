package file

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/gemello/gemello/sinks/definition"
)

func TestErrorsOmitTheKeysThatS3Repeats(t *testing.T) {
	const access, secret = "q83vEjRWeJCr", "NFZ4kKvN/7xI0Vng"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprintf(w, "<Error><Code>InvalidAccessKeyId</Code><Message>bad %s and %s</Message></Error>", access, url.QueryEscape(secret))
	}))
	defer server.Close()
	def := &definition.Sink{S3Endpoint: server.URL, S3Region: "local", S3AccessKey: access, S3SecretKey: secret}
	b, err := newBucket(&url.URL{Scheme: "s3", Host: "rows"}, def, &Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer b.close()
	if err := b.check(t.Context()); err == nil || !strings.Contains(err.Error(), "bad *** and ***;") {
		t.Errorf("got %v", err)
	}
}
