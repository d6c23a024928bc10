package email

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/internal/pki"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/email/emailtest"
	"github.com/gemello/gemello/sinks/notice"
)

const password = "correct horse"

var noon = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) || strings.Contains(err.Error(), password) {
		t.Errorf("got the error %v, want one with %q and without the password", err, part)
	}
}

// issue returns a CA and its certificate for the loopback address.
func issue(t *testing.T) (ca string, issued pki.Issued) {
	t.Helper()
	issuer := &pki.Issuer{Dir: t.TempDir(), Now: time.Now}
	text, err := issuer.CA()
	must(t, err)
	issued, err = issuer.Issue([]string{"127.0.0.1"})
	must(t, err)
	return string(text), issued
}

func startSecure(t *testing.T) (server *emailtest.Server, ca string) {
	t.Helper()
	ca, issued := issue(t)
	pair, err := tls.X509KeyPair(issued.Chain, issued.Key)
	must(t, err)
	return emailtest.Start(t, &tls.Config{Certificates: []tls.Certificate{pair}}), ca
}

// rig is a sink that sends at once, with one writer and a clock that the test moves.
type rig struct {
	*sink
	writer sinks.Flusher
	now    time.Time
	next   int64
}

func newRig(t *testing.T, d definition.Sink) *rig {
	t.Helper()
	if d.Email == nil {
		d.Email = []string{"Ops <ops@example.com>"}
	}
	r := &rig{now: noon}
	s, err := New(d, Options{Hub: "hub", Hostname: "hub.example.com", Console: "https://hub.example.com:8080", Private: true, Now: func() time.Time { return r.now }})
	must(t, err)
	r.sink = s.(*sink)
	r.notifier.Pace = notice.Pace{}
	r.writer = r.notifier.Open(sinks.Partition{HubID: "h", SinkID: "s", Sink: "test"}).(sinks.Flusher)
	return r
}

func raised(key string) alarm.Event {
	return alarm.Event{
		Rule: "too-hot", Key: key, DeviceID: &key, Time: noon, Since: noon, State: alarm.Raised, Severity: alarm.Major,
		Values: json.RawMessage(`{"temperature":31.5}`), Notify: []string{"test"}, Description: "Check the fan.",
	}
}

func recordOf(e alarm.Event, offset int64) sinks.Record {
	value, err := json.Marshal(e)
	if err != nil {
		panic(fmt.Sprint("invalid values in a test: ", err))
	}
	return sinks.Record{Offset: offset, Value: value}
}

// deliver writes events as one batch, flushes, and returns the delivered offset.
func (r *rig) deliver(t *testing.T, events ...alarm.Event) (int64, error) {
	t.Helper()
	b := sinks.Batch{From: r.next}
	for _, e := range events {
		b.Records = append(b.Records, new(recordOf(e, r.next)))
		r.next++
	}
	b.Next = r.next
	must(t, r.writer.Write(t.Context(), b))
	delivered, _, err := r.writer.Flush(t.Context(), r.now)
	return delivered, err
}
