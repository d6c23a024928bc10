package signin

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestErrorsOmitTheSecretThatATokenServerRepeats(t *testing.T) {
	for name, response := range map[string]string{
		"status":           "HTTP/1.0 503 bad %s!\r\n\r\n",
		"body":             "HTTP/1.0 401 Unauthorized\r\n\r\n" + `{"error":"bad %s!"}`,
		"malformed header": "HTTP/1.0 200 OK\r\nbad %s!\r\n\r\n",
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body) // unread data would reset the connection
			c, _, err := http.NewResponseController(w).Hijack()
			if err != nil {
				t.Error(err)
				return
			}
			defer c.Close()
			_, secret, _ := r.BasicAuth()
			fmt.Fprintf(c, response, secret)
		}))
		_, err := newTokenSource(SASL{TokenURL: server.URL, User: "u", Password: "q83vEj/RWeJC"}).get(t.Context())
		server.Close()
		if err == nil || !strings.Contains(err.Error(), "bad ***!") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
