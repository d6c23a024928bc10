package apitest

import (
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"
)

// Header returns an answer's header, whose name has no case on the wire.
func Header(w *httptest.ResponseRecorder, name string) string {
	for k, v := range w.Header() {
		if strings.EqualFold(k, name) && len(v) > 0 {
			return v[0]
		}
	}
	return ""
}

// Decoded parses JSON text.
func Decoded(t *testing.T, text []byte) (v any) {
	t.Helper()
	if err := json.Unmarshal(text, &v); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return v
}

// WantAdminError checks the status and the code of an error of the admin API.
func WantAdminError(t *testing.T, w *httptest.ResponseRecorder, status int, code string) {
	t.Helper()
	var body struct {
		Error struct{ Code, Message string }
	}
	if err := json.Unmarshal(w.Body.Bytes(), &body); err != nil || w.Code != status || body.Error.Code != code || body.Error.Message == "" {
		t.Fatalf("status %d, want %d %s: %s (%v)", w.Code, status, code, w.Body, err)
	}
}

// Expect checks the status of a response and the texts in its body. A text that begins with ! must be absent.
func Expect(t *testing.T, w *httptest.ResponseRecorder, status int, texts ...string) *httptest.ResponseRecorder {
	t.Helper()
	if w.Code != status {
		t.Fatalf("status %d, want %d: %s", w.Code, status, w.Body)
	}
	for _, text := range texts {
		if bare, absent := strings.CutPrefix(text, "!"); strings.Contains(w.Body.String(), bare) == absent {
			t.Errorf("expected %s in %s", text, w.Body)
		}
	}
	return w
}

// WantRefusal checks the status of an error of the admin API, the usual code of that status, and parts of the text.
func WantRefusal(t *testing.T, w *httptest.ResponseRecorder, status int, parts ...string) {
	t.Helper()
	WantAdminError(t, w, status, map[int]string{400: "ArgumentInvalid", 401: "IotHubUnauthorizedAccess", 403: "Forbidden", 429: "ThrottlingException"}[status])
	for _, part := range parts {
		if !strings.Contains(w.Body.String(), part) {
			t.Errorf("%s lacks %q", w.Body, part)
		}
	}
}
