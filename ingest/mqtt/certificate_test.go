package mqtt

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/ingest"
)

const issueTopic = topicIssue + "?$rid="

// issueCall is a request for a certificate that waits for the test's verdict.
type issueCall struct {
	issuance.Request
	verdict chan error
}

// issuingLink gives a fakeLink the method of a CertificateLink.
type issuingLink struct {
	ingest.Link
	calls chan issueCall
}

func (l issuingLink) IssueCertificate(_ context.Context, r issuance.Request) (*issuance.Certificate, error) {
	call := issueCall{r, make(chan error)}
	l.calls <- call
	return &issuance.Certificate{Chain: []*x509.Certificate{{Raw: []byte("leaf")}, {Raw: []byte("ca")}}}, <-call.verdict
}

// startIssuing connects a client whose requests for certificates arrive on the channel.
func startIssuing(t *testing.T, o Options) (*fixture, *client, chan issueCall) {
	f, calls := startWith(t, o), make(chan issueCall, 2)
	f.hub.wrap = func(l ingest.Link) ingest.Link { return issuingLink{l, calls} }
	c, _ := f.connect(hello{})
	return f, c, calls
}

func TestACertificateIsAnswered202AndThen200(t *testing.T) {
	f, c, calls := startIssuing(t, Options{})
	if codes := c.Subscribe(0, "$iothub/credentials/res/#"); codes[0] > 1 {
		t.Fatalf("SUBACK %x", codes)
	}
	c.publish(2, issueTopic+"r-1", 7, `{"id":"d","csr":"Y3Ny","replace":null}`)
	c.Acked(7)
	call := take(f, calls, "request")
	if string(call.CSR) != "csr" || call.Way != issuance.MQTT || call.Listener != "mqtt" {
		t.Errorf("the request is %+v", call.Request)
	}
	c.Ping() // the connection is served in the meantime
	c.publish(0, issueTopic+"r-2", 0, `{"id":"d","csr":"!","replace":"*"}`)
	call.verdict <- nil
	for _, want := range [][2]string{
		{"202/?$rid=r-1", `{"correlationId":"s-1/r-1","operationExpires":"2027-01-15T09:00:00.0000000Z"}`},
		{"200/?$rid=r-1", `{"correlationId":"s-1/r-1","certificates":["bGVhZg==","Y2E="]}`},
		{"400/?$rid=r-2", `"credentialError":"FailedToDecodeCsr"`}, // it has waited for the first request
	} {
		if topic, body := c.received(); topic != "$iothub/credentials/res/"+want[0] || !strings.Contains(body, want[1]) {
			t.Errorf("%s: %s, want %s", topic, body, want)
		}
	}
}

func TestRefusedCertificatesHaveAzuresCodes(t *testing.T) {
	const good = `{"id":"d","csr":"Y3Ny"}`
	refusals := make(chan ingest.Refusal, 1)
	f, c, calls := startIssuing(t, Options{Refused: func(r ingest.Refusal) { refusals <- r }})
	for _, tt := range []struct {
		body             string
		verdict          error // of the link; nil if the request does not get that far
		code, retryAfter int
		listed           bool
	}{
		{body: ``, code: 400006, listed: true},
		{body: `{"id":"d","csr":5}`, code: 400006, listed: true},
		{body: `{"id":"d2","csr":"Y3Ny"}`, code: 400004, listed: true},
		{body: `{"id":"d"}`, code: 400004, listed: true},
		{body: good + strings.Repeat(" ", maxCertificateRequest), code: 400004, listed: true},
		{body: `{"id":"d","csr":"-----BEGIN"}`, code: 400040, listed: true},
		{body: `{"id":"d","csr":"Y3Ny","replace":"r-0"}`, code: 412001, listed: true},
		{body: good, verdict: ingest.ErrUnauthorized, code: 403010, listed: true},
		{body: good, verdict: issuance.ErrRequest, code: 400040},
		{body: good, verdict: issuance.ErrRevoked, code: 401003},
		{body: good, verdict: issuance.ErrNotEnabled, code: 412005},
		{body: good, verdict: &issuance.ThrottledError{RetryAfter: time.Minute}, code: 429002, retryAfter: 60},
		{body: good, verdict: device.ErrUnavailable, code: 503001, retryAfter: 5},
	} {
		c.publish(0, issueTopic+"1", 0, tt.body)
		if tt.verdict != nil {
			take(f, calls, "request").verdict <- tt.verdict
		}
		topic, body := c.received()
		var got certificateError
		if err := json.Unmarshal([]byte(body), &got); err != nil || topic != fmt.Sprintf("$iothub/credentials/res/%d/?$rid=1", tt.code/1000) ||
			got.ErrorCode != tt.code || got.RetryAfter != tt.retryAfter || got.Message == "" || got.TimestampUTC == "" {
			t.Errorf("%.50s, %v: got %s %s, want %d", tt.body, tt.verdict, topic, body, tt.code)
		}
		if listed := len(refusals) > 0; listed != tt.listed {
			t.Fatalf("%.50s, %v: listed as a refusal: %v", tt.body, tt.verdict, listed)
		} else if listed {
			<-refusals
		}
	}
}

func FuzzParseCertificateRequest(f *testing.F) {
	f.Add([]byte(`{"id":"d","csr":"Y3Ny","replace":"*"}`))
	f.Add([]byte(`{"id":"d\n","csr":"="}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		csr, err := parseCertificateRequest(body, "d")
		if len(csr) > maxCertificateRequest {
			t.Errorf("a CSR of %d bytes", len(csr))
		}
		if err != nil && (certificateErrorCode(err) == errorUnavailable || errors.Is(err, ingest.ErrUnauthorized) || strings.Contains(err.Error(), "\n")) {
			t.Errorf("the error %q does not describe the request in one line", err)
		}
	})
}
