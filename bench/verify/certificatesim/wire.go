package certificatesim

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime"
	"strings"
	"time"

	"github.com/gemello/gemello/features/provisioning/est"
	"github.com/gemello/gemello/internal/rawmqtt"
)

const (
	// requestTimeout limits a connection, from the handshake to the last answer. A node holds back a
	// refusal for up to 32 seconds if the address has had many.
	requestTimeout = 40 * time.Second
	maxAnswerBytes = 64 << 20 // enough for the revocation list

	credentialAnswers = "$iothub/credentials/res/"
	credentialRequest = "$iothub/credentials/POST/issueCertificate/?$rid=1"
)

var (
	// errRefused means that the hub has decided against a request. After any other error, the request
	// may or may not have taken effect, and the device tries again.
	errRefused = errors.New("refused")
	errLost    = errors.New("the device has lost the answer")
)

// conn is a TLS connection to a node. The test speaks HTTP and MQTT on it by itself, because it hangs up
// at chosen moments and must tell a refusal from a failure.
type conn struct {
	net.Conn
	in   *bufio.Reader
	stop func() bool
}

// sourceAddress returns a loopback address for the device with an index. If all devices shared one, the
// nodes would take the refusals of banned devices for guessing, and slow them down. Systems other than
// Linux have only one such address, so the result is nil there.
func sourceAddress(index int) net.Addr {
	if runtime.GOOS != "linux" {
		return nil
	}
	return &net.TCPAddr{IP: net.IPv4(127, byte(200+index>>16), byte(index>>8), byte(index))}
}

// dial connects from a source address with a client certificate, both of which may be nil. The
// connection ends with ctx at the latest.
func (r *run) dial(ctx context.Context, from net.Addr, address string, with *tls.Certificate) (*conn, error) {
	config := r.hub.TLS.Clone()
	config.CurvePreferences = []tls.CurveID{tls.X25519} // the cheapest, which leaves the CPU to the nodes
	if with != nil {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return with, nil }
	}
	socket, err := (&tls.Dialer{NetDialer: &net.Dialer{Timeout: requestTimeout, LocalAddr: from}, Config: config}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	socket.SetDeadline(time.Now().Add(requestTimeout))
	return &conn{socket, bufio.NewReader(socket), context.AfterFunc(ctx, func() { socket.Close() })}, nil
}

func (c *conn) close() {
	c.stop()
	c.Close()
}

// statusError returns the error for the status of an answer over HTTP or MQTT.
func statusError(status int, body []byte) error {
	switch {
	case status == http.StatusOK:
		return nil
	case status == http.StatusTooManyRequests || status >= http.StatusInternalServerError:
		return fmt.Errorf("status %d: %.200s", status, bytes.TrimSpace(body))
	}
	return fmt.Errorf("%w with status %d: %.200s", errRefused, status, bytes.TrimSpace(body))
}

// readHTTP returns the body of a successful response.
func (c *conn) readHTTP() ([]byte, error) {
	response, err := http.ReadResponse(c.in, nil)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxAnswerBytes))
	if err != nil {
		return nil, err
	}
	return body, statusError(response.StatusCode, body)
}

// sendEST sends a certificate request. With a password it enrolls, and without one it renews.
func (c *conn) sendEST(host, id, password string, csr []byte) error {
	operation, authorization := "simplereenroll", ""
	if password != "" {
		operation, authorization = "simpleenroll", "Authorization: Basic "+base64.StdEncoding.EncodeToString([]byte(id+":"+password))+"\r\n"
	}
	body := base64.StdEncoding.EncodeToString(csr)
	_, err := fmt.Fprintf(c, "POST /.well-known/est/%s HTTP/1.1\r\nHost: %s\r\n%sContent-Type: application/pkcs10\r\nContent-Length: %d\r\n\r\n%s",
		operation, host, authorization, len(body), body)
	return err
}

func (c *conn) readEST() (*x509.Certificate, error) {
	body, err := c.readHTTP()
	if err != nil {
		return nil, err
	}
	chain, err := est.DecodeCertificates(body)
	if err != nil || len(chain) == 0 {
		return nil, fmt.Errorf("the answer has no certificate: %.200q", body)
	}
	return chain[0], nil
}

// signIn begins an MQTT session.
func (c *conn) signIn(host, id string) error {
	hello := rawmqtt.Connect{ClientID: id, User: host + "/" + id + "/?api-version=2025-08-01-preview", KeepAlive: 120}
	if _, err := c.Write(hello.Encode()); err != nil {
		return err
	}
	code, _, err := rawmqtt.ReadConnack(c.in, rawmqtt.V311)
	switch {
	case err != nil:
		return err
	case code == 4 || code == 5: // wrong credentials, not authorized
		return fmt.Errorf("%w with the MQTT return code %d", errRefused, code)
	case code != 0:
		return fmt.Errorf("MQTT return code %d", code)
	}
	return nil
}

func (c *conn) signOut() {
	_, _ = c.Write(rawmqtt.Disconnect()) // the connection may have ended already
	c.close()
}

// sendMQTT sends a certificate request in Azure's protocol.
func (c *conn) sendMQTT(id string, csr []byte) error {
	subscribe := rawmqtt.Subscribe(rawmqtt.V311, 1, 0, credentialAnswers+"#")
	request := rawmqtt.Publish{Topic: credentialRequest, Body: fmt.Sprintf(`{"id":%q,"csr":%q}`, id, base64.StdEncoding.EncodeToString(csr))}
	_, err := c.Write(append(subscribe, request.Encode(rawmqtt.V311)...))
	return err
}

func (c *conn) readMQTT() (*x509.Certificate, error) {
	for {
		p, err := rawmqtt.Read(c.in)
		if err != nil {
			return nil, err
		}
		m, err := p.Publish(rawmqtt.V311)
		if err != nil || m.Flags != rawmqtt.QoS0 {
			continue
		}
		body := []byte(m.Body)
		var status int
		if _, err := fmt.Sscanf(strings.TrimPrefix(m.Topic, credentialAnswers), "%d/", &status); err != nil || status == http.StatusAccepted {
			continue
		}
		if err := statusError(status, body); err != nil {
			return nil, err
		}
		var answer struct{ Certificates [][]byte }
		if err := json.Unmarshal(body, &answer); err != nil || len(answer.Certificates) == 0 {
			return nil, fmt.Errorf("the answer has no certificate: %.200q", body)
		}
		return x509.ParseCertificate(answer.Certificates[0])
	}
}

// isOpen reports whether the node still answers on an MQTT connection.
func (c *conn) isOpen() bool {
	c.SetDeadline(time.Now().Add(requestTimeout))
	if _, err := c.Write(rawmqtt.Pingreq()); err != nil {
		return false
	}
	p, err := rawmqtt.Read(c.in)
	return err == nil && p.Type() == rawmqtt.TypePingresp
}
