package mqtt

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/ingest"
)

// This file serves Azure's requests for a certificate, of API version 2025-08-01-preview.
//
// Azure signs in the background: it answers 202, later 200, and refuses a second request in between.
// The hub signs at once, so it sends 202 and 200 together, and a refused request gets only its error.
// A connection's next request waits for the previous one, so two requests never conflict.

const (
	// maxCertificateRequest limits the JSON body. It has room for the largest CSR in base64.
	maxCertificateRequest = 2 * issuance.MaxRequestBytes
	// issueTimeout allows for the move of the device's partition to another node.
	issueTimeout = 20 * time.Second
)

// CertificateLink is an [ingest.Link] whose client can ask for a certificate. The links of an edge
// gateway are not.
type CertificateLink interface {
	// IssueCertificate completes the request with the client's identity and credential, and passes it
	// to the hub's [issuance.Issuer]. If that credential is not the device's own, the error wraps
	// ingest.ErrUnauthorized.
	IssueCertificate(context.Context, issuance.Request) (*issuance.Certificate, error)
}

var errCertificateAtGateway = fmt.Errorf("%w: an edge gateway does not issue certificates; send the request to the hub, over MQTT or EST", ingest.ErrUnauthorized)

// deniedRequest tells the list of refusals that the client has stayed connected, so that its further
// activity does not mark the refusal as resolved.
type deniedRequest struct{ error }

func (deniedRequest) Denied() string  { return "publish" }
func (d deniedRequest) Unwrap() error { return d.error }

// requestCertificate answers $iothub/credentials/POST/issueCertificate. Like the answers to twin
// requests, the answers do not depend on a subscription.
func (c *conn) requestCertificate(rid string, p publication) error {
	if err := c.acknowledge(p, codeSuccess); err != nil {
		return err
	}
	if err := c.beginIssue(); err != nil {
		return err
	}
	csr, err := parseCertificateRequest(p.body, c.id.device)
	link, issues := c.link.(CertificateLink)
	if !issues {
		err = errCertificateAtGateway
	}
	if err != nil {
		c.s.tellRefused(c, "certificate_request", deniedRequest{err})
		c.endIssue(rid, nil, err)
		return nil
	}
	request := issuance.Request{CSR: csr, Way: issuance.MQTT, Listener: c.listener}
	c.s.wg.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), issueTimeout)
		defer cancel()
		issued, err := link.IssueCertificate(ctx, request)
		if errors.Is(err, ingest.ErrUnauthorized) { // the issuer lists its own refusals
			c.s.tellRefused(c, "certificate_credential", deniedRequest{err})
		}
		c.endIssue(rid, issued, err)
	})
	return nil
}

// parseCertificateRequest returns the CSR in the body of a device's request, in DER.
func parseCertificateRequest(body []byte, deviceID string) ([]byte, error) {
	refuse := func(kind error, format string, args ...any) ([]byte, error) {
		return nil, fmt.Errorf("%s%.0w", fmt.Sprintf(format, args...), kind)
	}
	if len(body) > maxCertificateRequest {
		return refuse(ingest.ErrInvalid, "the certificate request has %d bytes; at most %d are allowed", len(body), maxCertificateRequest)
	}
	var r struct{ ID, CSR, Replace string }
	switch {
	case json.Unmarshal(device.JSONText(body), &r) != nil:
		return refuse(device.ErrFormat, `the certificate request must be a JSON object such as {"id":"DEVICE","csr":"BASE64"}`)
	case r.ID != deviceID:
		return refuse(ingest.ErrInvalid, `the field id of the certificate request is "%s"; set it to the ID of the connected device, %s`, visible(r.ID), deviceID)
	case r.CSR == "":
		return refuse(ingest.ErrInvalid, "the certificate request has no field csr; send a PKCS #10 request in base64")
	case r.Replace != "" && r.Replace != "*":
		return refuse(ingest.ErrPrecondition, `the certificate request "%s" is not in progress, so it cannot be replaced; leave out the field replace, or set it to "*"`, visible(r.Replace))
	}
	csr, err := base64.StdEncoding.DecodeString(r.CSR)
	if err != nil {
		return refuse(issuance.ErrRequest, "the field csr of the certificate request is not base64; encode the request's DER form, without the BEGIN and END lines of PEM")
	}
	return csr, nil
}

// beginIssue blocks until the connection's previous request for a certificate is answered.
func (c *conn) beginIssue() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.issuing && !c.closing {
		c.space.Wait()
	}
	if c.closing {
		return errLost
	}
	c.issuing = true
	return nil
}

// endIssue answers a request with the certificate's chain, or with err.
func (c *conn) endIssue(rid string, issued *issuance.Certificate, err error) {
	var answers []certificateAnswer
	if id, now := c.link.ID()+"/"+rid, c.s.clock(); err != nil {
		answers = []certificateAnswer{refusedCertificate(err, id, now)}
	} else {
		answers = grantedCertificate(issued, id, now)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.issuing = false
	c.space.Broadcast()
	for _, a := range answers {
		body, _ := json.Marshal(a.body) // strings, numbers and bytes cannot fail
		c.publishLocked([]byte(topicCertificateRes+strconv.Itoa(a.status)+"/?$rid="+rid), body)
	}
}
