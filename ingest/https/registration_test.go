package https

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/connlimit"
)

// fakeRegistrar answers with what it was asked.
type fakeRegistrar struct{ ingest.Registrar }

func echo(status int, call string, a *ingest.Applicant, argument any) ingest.RegistrationResponse {
	return ingest.RegistrationResponse{Status: status, Body: fmt.Appendf(nil, `"%s %s %s %s %v"`, call, a.Scope, a.ID, a.Token, argument)}
}

func (fakeRegistrar) Register(_ context.Context, a *ingest.Applicant, body []byte) ingest.RegistrationResponse {
	res := echo(202, "register", a, len(body))
	res.Operation, res.RetryAfter = "5.op", time.Second
	return res
}

func (fakeRegistrar) Poll(_ context.Context, a *ingest.Applicant, operation string) ingest.RegistrationResponse {
	return echo(200, "poll", a, operation)
}

func (fakeRegistrar) Lookup(_ context.Context, a *ingest.Applicant) ingest.RegistrationResponse {
	return echo(200, "lookup", a, a.Remote)
}

func askRegistrar(s *Server, method, target string, size int) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(method, target, strings.NewReader(strings.Repeat(" ", size))), httptest.NewRecorder()
	r.Header.Set("Authorization", "token")
	s.ServeRegistration(w, r)
	return w
}

const registerPath = "/0ne1/registrations/r/register?api-version=2019-03-31"

func TestRegistrationRequests(t *testing.T) {
	s := New(Options{Hub: &fakeHub{}, Registrar: fakeRegistrar{}})
	for _, c := range []struct {
		method, target string
		size, status   int
		body           string
	}{
		{"PUT", registerPath, 2, 202, "register 0ne1 r token 2"},
		{"PUT", "/0ne1/Registrations/R%3A1/Register/?api-version=2021-10-01&forceRegistration=true", 0, 202, "register 0ne1 R:1 token 0"},
		{"PUT", registerPath, ingest.MaxRegistrationBytes, 202, "token 393216"},
		{"PUT", registerPath, ingest.MaxRegistrationBytes + 1, 400, "96 KiB"},
		{"GET", "/0ne1/registrations/r/operations/5.op?api-version=2019-03-31", 0, 200, "poll 0ne1 r token 5.op"},
		{"POST", "/0ne1/registrations/r?api-version=2019-03-31", 2, 200, "lookup 0ne1 r token 192.0.2.1:1234"},
		{"GET", registerPath, 0, 405, "PUT"},
		{"PUT", "/0ne1/registrations/r/register", 0, 400, "api-version"},
		{"PUT", "/0ne1/registrations/r/other?api-version=2019-03-31", 0, 404, "errorCode"},
	} {
		w := askRegistrar(s, c.method, c.target, c.size)
		if w.Code != c.status || !strings.Contains(w.Body.String(), c.body) || !json.Valid(w.Body.Bytes()) || !strings.HasPrefix(w.Header().Get("Content-Type"), "application/json") {
			t.Errorf("%s %s: %d %s", c.method, c.target, w.Code, w.Body)
		}
	}
	h := askRegistrar(s, "PUT", registerPath, 2).Header()
	if h.Get("Retry-After") != "1" || h.Get("Location") != "https://example.com/0ne1/registrations/r/operations/5.op?api-version=2019-03-31" {
		t.Errorf("headers: %v", h)
	}
	if n := s.registrations.Usage(0).Used; n != 0 {
		t.Errorf("%d bytes are still reserved", n)
	}
}

func TestOnlyLargeRegistrationsNeedTheBudget(t *testing.T) {
	s := New(Options{Hub: &fakeHub{}, Registrar: fakeRegistrar{}, Limits: Limits{Bytes: 1}})
	if w := askRegistrar(s, "PUT", registerPath, connlimit.OwnBytes+1); w.Code != 503 || w.Header().Get("Retry-After") == "" {
		t.Errorf("a large request: %d %v", w.Code, w.Header())
	}
	if w := askRegistrar(s, "PUT", registerPath, 1000); w.Code != 202 {
		t.Errorf("a small request: %d", w.Code)
	}
}

func TestRegistrationIsAnOrdinaryIDInOtherRoutes(t *testing.T) {
	for path, want := range map[string]bool{
		"/anyScope/registrations/r/register":                   true,
		"/0ne1/registrations/registrations":                    true,
		"/devices/registrations/modules/register":              false,
		"/Devices/registrations/commands":                      false,
		"/twins/registrations/methods":                         false,
		"/digitaltwins/registrations/commands/register":        false,
		"/configurations/registrations/testQueries":            false,
		"/enrollments/registrations/attestationmechanism":      false,
		"/enrollmentGroups/registrations/attestationmechanism": false,
		"/registrations/registrations/query":                   false,
		"/0ne1/registrations":                                  false,
	} {
		if got := HandlesRegistration(httptest.NewRequest("POST", path, nil)); got != want {
			t.Errorf("%s: %v", path, got)
		}
	}
}
