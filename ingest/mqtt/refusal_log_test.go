package mqtt

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/gemello/gemello/ingest"
)

// logged is what the server has written to its log.
type logged struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logged) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// lines returns those that hold all parts.
func (l *logged) lines(parts ...string) (found []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
line:
	for line := range strings.Lines(l.text.String()) {
		for _, p := range parts {
			if !strings.Contains(line, p) {
				continue line
			}
		}
		found = append(found, line)
	}
	return found
}

func TestWhatAClientSentIsShownSafely(t *testing.T) {
	key := strings.Repeat("k3Y/", 10) + "abc="
	for text, want := range map[string]string{
		"devices/d/messages/events/":             "devices/d/messages/events/",
		"Büro/温度":                                "Büro/温度",
		"a\x1b[2Jb\r\n\x00\u202e\u009b":          `a\x1b[2Jb\r\n\x00\u202e\u009b`,
		"a\xff":                                  `a\xff`,
		"hub/d/SharedAccessSignature sr=x":       "hub/d/…",
		"HostName=h;SHAREDACCESSKEY=abc":         "HostName=h;…",
		"sr=h&sig=abc":                           "sr=h&…",
		"hub/" + key:                             "…",
		"d " + key + " x":                        "d …",
		strings.Repeat("x ", 95) + "0123 " + key: strings.Repeat("x ", 95) + "0123 …",
		strings.Repeat("a b", 1000):              strings.Repeat("a b", 66) + "a …",
	} {
		if got := visible(text); got != want {
			t.Errorf("%q is shown as %s, want %s", text, got, want)
		}
	}
}

func FuzzVisible(f *testing.F) {
	f.Add([]byte("devices/d\x1b"))
	f.Add([]byte(strings.Repeat("é", 150)))
	f.Add([]byte("SharedAccessKey=x"))
	f.Fuzz(func(t *testing.T, b []byte) {
		shown := visible(b)
		if !utf8.ValidString(shown) || strings.ContainsFunc(shown, func(r rune) bool { return r < ' ' || r == 0x7f }) || len(shown) > 10*maxShown {
			t.Errorf("%q is shown as %q", b, shown)
		}
		if secret.MatchString(shown) && !strings.Contains(shown, `\`) {
			t.Errorf("%q is shown as %q", b, shown)
		}
	})
}

// TestARefusalSaysWhatItWasAbout: an operator finds the device's mistake in the log alone.
func TestARefusalSaysWhatItWasAbout(t *testing.T) {
	f := start(t, Limits{Failures: 1000})
	f.hub.connect = func(_ context.Context, c ingest.Credentials, _ ingest.Session) error {
		if c.DeviceID == "unknown" {
			return fmt.Errorf("%w: device unknown", ingest.ErrNotFound)
		}
		return nil
	}
	for _, tt := range []struct {
		h     hello
		parts []string
	}{
		{hello{id: "a b\x1b"}, []string{"client_id", "a b", "x1b", "DEVICE/MODULE"}},
		{hello{user: "d"}, []string{"user_name", "client=d", "HOST/d/"}},
		{hello{user: "hub/other/?api-version=1"}, []string{"user_name_mismatch", "hub/other/"}},
		{hello{user: "hub/SharedAccessKey=topsecret"}, []string{"user_name_mismatch", "hub/…"}},
		{hello{level: 0x84, id: "bridge"}, []string{"protocol_level", "client=bridge", "0x84"}},
		{hello{name: "MQIsdp", level: 3, id: "old"}, []string{"protocol_level", "client=old", "3.1.1"}},
		{hello{will: "devices/e/messages/events/"}, []string{"will", "devices/e/messages/events/", "devices/d/messages/events/"}},
		{hello{will: "$SYS/broker/connection/d/state"}, []string{"will", "notifications false"}},
		{hello{will: events + "a=%zz"}, []string{"will", "%zz"}},
		{hello{id: "unknown"}, []string{"unauthorized", "device unknown"}},
	} {
		c := f.dial()
		c.Send(tt.h.packet())
		c.Expect(typeConnack)
		c.closed()
		if lines := f.log.lines(append(tt.parts, "mqtt connect rejected")...); len(lines) == 0 {
			t.Errorf("no line with %q in\n%s", tt.parts, strings.Join(f.log.lines("refused"), ""))
		}
	}
	for _, tt := range []struct {
		b     []byte
		parts []string
	}{
		{(&client{}).publishPacket(0, "a/\x1b[2J", 0, nil, "x"), []string{"unknown_topic", "a/", "x1b[2J"}},
		{(&client{}).publishPacket(2, "devices/e/messages/events/", 1, nil, "x"), []string{"foreign_topic", "devices/e/"}},
		{(&client{}).publishPacket(4, events+"q=2", 1, nil, "x"), []string{"qos_2", events + "q=2"}},
		{(&client{}).publishPacket(2, events+"b=%zz", 1, nil, "x"), []string{"bad_properties", "b=%zz"}},
	} {
		c, _ := f.connect(hello{})
		l := f.link()
		c.Send(tt.b)
		take(f, l.ended, "end")
		if lines := f.log.lines(append(tt.parts, "mqtt connection ended", "client=d")...); len(lines) != 1 {
			t.Errorf("%d lines with %q in\n%s", len(lines), tt.parts, strings.Join(f.log.lines("ended"), ""))
		}
	}
	c, _ := f.connect(hello{level: 5})
	c.publish(2, events+"c=%zz", 1, "x")
	c.Acked(1)
	if lines := f.log.lines("mqtt message rejected", "bad_properties", "c=%zz"); len(lines) != 1 {
		t.Errorf("%d lines tell of the message in\n%s", len(lines), strings.Join(f.log.lines("refused"), ""))
	}
	if lines := f.log.lines("topsecret"); len(lines) > 0 {
		t.Errorf("a secret is in the log: %s", lines)
	}
}

func TestAClientThatErrsAllTheTimeIsToldOfNowAndThen(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{level: 5})
	err := func(n int) {
		for range n {
			c.publish(2, events+"c=%zz", 1, "x")
			c.Acked(1)
		}
	}
	err(maxLoggedRefusals + 5)
	if n := len(f.log.lines("mqtt message rejected")); n != maxLoggedRefusals {
		t.Errorf("%d lines in a minute", n)
	}
	f.clock.advance(time.Minute)
	err(1)
	if n := len(f.log.lines("mqtt message rejected", "untold=5")); n != 1 {
		t.Errorf("%d lines tell of those in between", n)
	}
}

// TestAClientsOwnAlertIsInTheLog: that it does not trust the hub is seen nowhere else.
func TestAClientsOwnAlertIsInTheLog(t *testing.T) {
	f := start(t, Limits{})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- f.s.ServeTLS(l, &tls.Config{Certificates: []tls.Certificate{certificate(t, "hub")}}) }()
	defer func() { l.Close(); _ = <-done }()
	conn, err := tls.Dial("tcp", l.Addr().String(), &tls.Config{ServerName: "hub"})
	if err == nil {
		conn.Close()
		t.Fatal("the client trusts anybody")
	}
	f.eventually("a line", func() bool { return len(f.log.lines("mqtt handshake failed", "cause=tls", "bad certificate")) == 1 })
	plain, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	if _, err := plain.Write(hello{}.packet()); err != nil {
		t.Fatal(err)
	}
	f.eventually("a line", func() bool {
		return len(f.log.lines("mqtt handshake failed", "does not look like a TLS handshake")) == 1
	})
	probe, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	probe.Close()
	f.eventually("the end of the probe", func() bool { return f.metric("connects_total", "failed") == 3 })
	if lines := f.log.lines("mqtt handshake failed"); len(lines) != 2 {
		t.Errorf("a probe of the port is in the log: %s", lines)
	}
}
