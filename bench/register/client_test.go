package register

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp"
	"github.com/gemello/gemello/ingest/https"
	"github.com/gemello/gemello/ingest/mqtt"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// script is a registrar that gives prepared responses to the device with its key.
type script struct {
	ingest.Registrar
	key credential.Key

	mu        sync.Mutex // guards the following
	responses []ingest.RegistrationResponse
	requests  []string
}

func (s *script) Authenticate(_ context.Context, a *ingest.Applicant) error {
	token, err := credential.ParseToken(a.Token)
	if err == nil {
		_, err = token.Verify(credential.Keys{Primary: s.key}, time.Now(), 0)
	}
	if err != nil || a.Scope != "0ne1" || a.ID != "d:1" {
		return ingest.ErrUnauthorized
	}
	return nil
}

func (s *script) Register(ctx context.Context, a *ingest.Applicant, body []byte) ingest.RegistrationResponse {
	return s.Poll(ctx, a, string(body))
}

func (s *script) Poll(ctx context.Context, a *ingest.Applicant, request string) ingest.RegistrationResponse {
	if s.Authenticate(ctx, a) != nil {
		return ingest.RegistrationError(401002, "Unauthorized", time.Time{})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests = append(s.requests, request)
	return s.responses[min(len(s.requests), len(s.responses))-1]
}

func (s *script) play(responses ...ingest.RegistrationResponse) (requests []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	requests, s.requests, s.responses = s.requests, nil, responses
	return requests
}

// serve starts the real servers of all protocols, and returns their addresses.
func serve(t *testing.T, r ingest.Registrar) (map[string]string, *tls.Config) {
	web := httptest.NewTLSServer(http.HandlerFunc(https.New(https.Options{Registrar: r}).ServeRegistration))
	t.Cleanup(web.Close)
	addresses := map[string]string{HTTPS: web.Listener.Addr().String()}
	for protocol, server := range map[string]interface {
		ServeTLS(net.Listener, *tls.Config) error
		Shutdown(context.Context) error
	}{MQTT: mqtt.New(mqtt.Options{Registrar: r}), AMQP: amqp.New(amqp.Options{Registrar: r})} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		addresses[protocol] = l.Addr().String()
		served := make(chan error, 1)
		go func() { served <- server.ServeTLS(l, &tls.Config{Certificates: web.TLS.Certificates}) }()
		t.Cleanup(func() {
			if err := server.Shutdown(context.Background()); err != nil {
				t.Error(err)
			}
			_ = <-served // says that the server was shut down
		})
	}
	roots := x509.NewCertPool()
	roots.AddCert(web.Certificate())
	return addresses, &tls.Config{RootCAs: roots}
}

func answer(status, wait int, body string) ingest.RegistrationResponse {
	if status >= 300 {
		body = fmt.Sprintf(`{"errorCode":%d001,"message":%q}`, status, body)
	}
	return ingest.RegistrationResponse{Status: status, RetryAfter: time.Duration(wait) * time.Second, Body: []byte(body)}
}

func TestRegister(t *testing.T) {
	keys, err := credential.NewKeys(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	s := &script{key: keys.Primary}
	addresses, config := serve(t, s)
	assigning := answer(202, 1, `{"operationId":"5.op","status":"assigning"}`)
	for protocol, address := range addresses {
		t.Run(protocol, func(t *testing.T) {
			var waits []time.Duration
			now, dials := time.Now(), 0
			c := &Client{
				Scope: "0ne1", Protocol: protocol, TLS: config, RetryFor: 10 * time.Second,
				Address: func() (string, error) { dials++; return address, nil },
				Now:     func() time.Time { return now },
				Sleep: func(_ context.Context, d time.Duration) bool {
					now, waits = now.Add(d), append(waits, d/time.Second)
					return true
				},
			}
			d := Device{ID: "d:1", Key: keys.Primary, Payload: []byte(`{"a":1}`)}

			s.play(answer(429, 7, "throttled"), assigning, answer(429, 20, "throttled"), answer(503, 2, "unavailable"), assigning,
				answer(200, 0, `{"operationId":"5.op","status":"assigned","registrationState":{"assignedHub":"hub","deviceId":"dev"}}`))
			r, err := c.Register(t.Context(), d)
			if err != nil || r.Hub != "hub" || r.DeviceID != "dev" || r.Throttled != 2 || r.Retries != 1 || dials != 2 {
				t.Errorf("result %+v, %v after %d connections", r, err, dials)
			}
			if want := []time.Duration{7, 1, 20, 2, 1}; !slices.Equal(waits, want) {
				t.Errorf("waited %d seconds, want %d", waits, want)
			}
			const body = `{"registrationId":"d:1","payload":{"a":1}}`
			requests := s.play(assigning, answer(200, 0, `{"status":"failed","registrationState":{"errorCode":403001,"errorMessage":"disabled"}}`))
			if want := []string{body, body, "5.op", "5.op", "5.op", "5.op"}; !slices.Equal(requests, want) {
				t.Errorf("requests %q, want %q", requests, want)
			}

			var failure *Failure
			if _, err := c.Register(t.Context(), d); !errors.As(err, &failure) || *failure != (Failure{403001, "disabled"}) {
				t.Errorf("a failed registration: %v", err)
			}
			s.play(answer(400, 0, "bad"))
			if _, err := c.Register(t.Context(), d); !errors.As(err, &failure) || *failure != (Failure{400001, "bad"}) {
				t.Errorf("a bad request: %v", err)
			}
			s.play(answer(503, 6, "unavailable"))
			if r, err := c.Register(t.Context(), d); err == nil || !strings.Contains(err.Error(), "unavailable") || r.Retries != 2 {
				t.Errorf("a service that stays unavailable: %+v, %v", r, err)
			}
			d.Key = keys.Secondary
			if _, err := c.Register(t.Context(), d); !errors.Is(err, ErrUnauthorized) {
				t.Errorf("a wrong key: %v", err)
			}
		})
	}
}
