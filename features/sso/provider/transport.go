package provider

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"time"

	"github.com/gemello/gemello/internal/sockets"
)

const (
	requestTimeout = 5 * time.Second
	// maxResponse limits the body of a response, and maxHeaders its headers.
	maxResponse = 1 << 20
	maxHeaders  = 64 << 10
)

// boundedTransport limits the size of responses, which the libraries read whole.
type boundedTransport struct{ *http.Transport }

func (t boundedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := t.Transport.RoundTrip(r)
	if err == nil {
		resp.Body = http.MaxBytesReader(nil, resp.Body, maxResponse)
	}
	return resp, err
}

func newClient(network sockets.Network, roots *x509.CertPool) *http.Client {
	return &http.Client{
		Timeout: requestTimeout,
		Transport: boundedTransport{&http.Transport{
			DialContext:            sockets.DialOrNil(network),
			Proxy:                  http.ProxyFromEnvironment,
			TLSClientConfig:        &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
			TLSHandshakeTimeout:    requestTimeout,
			MaxResponseHeaderBytes: maxHeaders,
			IdleConnTimeout:        time.Minute,
		}},
		// A redirect could carry the client secret to another host, or to one without TLS.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}
