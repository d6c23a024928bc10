package devices

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp"
)

// overAMQP are the options of one device on the real AMQP server, which answers tokens with a verdict.
func (h *testHub) overAMQP(t *testing.T, verdict error) Options {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := amqp.New(amqp.Options{Hub: h, Name: "hub", Verify: func(context.Context, ingest.Credentials) error { return verdict }})
	served := make(chan error, 1)
	go func() { served <- server.ServeTLS(l, &tls.Config{Certificates: h.rest.TLS.Certificates}) }()
	t.Cleanup(func() {
		if err := server.Shutdown(context.Background()); err != nil {
			t.Error(err)
		}
		_ = <-served // says that the server was shut down
	})
	o := h.options(t, 1, 200)
	o.Protocol, o.AMQP, o.MQTT = AMQP, l.Addr().String(), "127.0.0.1:0"
	return o
}

func TestADeviceOnAMQPSendsAnswersAndComesAgain(t *testing.T) {
	t.Parallel()
	h := newTestHub(t)
	stop := start(t, h.overAMQP(t, nil))
	var s ingest.Session
	h.wait(func() bool {
		s = h.sessions["sim-0001"]
		return len(h.messages) >= 3 && h.ready["sim-0001"]
	})
	if !s.Method("7", "reboot", []byte("[1]")) {
		t.Fatal("the call was not sent")
	}
	h.wait(func() bool { return len(h.answers) > 0 })
	s.Close(ingest.ReasonExpired)
	h.wait(func() bool { return h.connects == 2 })
	if _, err := stop(); err != nil {
		t.Fatal(err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.answers[0] != "7 200 [1]" || !strings.Contains(h.messages[0].bag, "application%2Fjson") {
		t.Errorf("answer %q, properties %q", h.answers[0], h.messages[0].bag)
	}
}

func TestATokenThatIsRefusedOverAMQPEndsTheRun(t *testing.T) {
	t.Parallel()
	if _, err := Run(t.Context(), newTestHub(t).overAMQP(t, ingest.ErrUnauthorized)); !errors.Is(err, ErrUnauthorized) {
		t.Errorf("%v", err)
	}
}
