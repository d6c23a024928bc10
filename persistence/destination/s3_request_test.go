package destination

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestBucketRequestsHaveTheTokenAndTheAddressing(t *testing.T) {
	for style, want := range map[string]string{"": "s3.test/history/", "path": "s3.test/history/", "virtual": "history.s3.test/"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if got := r.Host + r.URL.Path; got != want+ProbeName {
				t.Errorf("addressing %q requests %s", style, got)
			}
			if token := r.Header.Get("X-Amz-Security-Token"); token != "current" {
				w.WriteHeader(http.StatusBadRequest)
				fmt.Fprintf(w, "<Error><Code>ExpiredToken</Code><Message>%s is too old</Message></Error>", token)
			}
		}))
		t.Cleanup(server.Close)
		check := func(token string) error {
			b := newBucket(t, BucketOptions{
				Endpoint: "http://s3.test", Region: "eu", Addressing: style,
				AccessKey: "id", SecretKey: "key", SessionToken: token,
			})
			b.transport.Proxy = nil
			b.transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
				return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
			}
			return b.Check(t.Context())
		}
		must(t, check("current"))
		if style != "" {
			continue // the client pauses before it repeats a failed request
		}
		if err := check("SECRET"); err == nil || !strings.Contains(err.Error(), "has expired") || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("with an expired token: %v", err)
		}
	}
}

func TestLookingForAFileReportsAnExpiredToken(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, "<Error><Code>ExpiredToken</Code><Message>The provided token has expired.</Message></Error>")
	}))
	t.Cleanup(server.Close)
	s := newBucket(t, BucketOptions{
		Endpoint: server.URL, Region: "eu",
		AccessKey: "ACCESS", SecretKey: "SECRET", SessionToken: "SESSION",
	})
	if _, err := s.Exists(t.Context(), "a"); err == nil || !strings.Contains(err.Error(), "token has expired; the temporary key") {
		t.Error(err)
	}
}
