package est

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"time"

	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/internal/bodies"
	"github.com/gemello/gemello/internal/connlimit"
)

const (
	// maxBody is what any request may hold without a share of a pool. A request with an RSA key of
	// 8,192 bits needs 3 KiB.
	maxBody = connlimit.OwnBytes

	typeRequest = "application/pkcs10"
)

// readRequest returns the DER of the certificate request in the body, and lists a bad body as a refusal.
func (x *exchange) readRequest() ([]byte, error) {
	csr, err := x.readBody()
	if bad, ok := errors.AsType[*statusError](err); ok {
		x.note("invalid_request", bad.text)
	}
	return csr, err
}

func (x *exchange) readBody() ([]byte, error) {
	if given, _, _ := mime.ParseMediaType(x.r.Header.Get("Content-Type")); given != typeRequest {
		return nil, &statusError{http.StatusUnsupportedMediaType, "the request must have the header Content-Type: " + typeRequest}
	}
	// The listener limits only the pauses within a body, so a trickling body needs a deadline here.
	ctx, control := x.r.Context(), http.NewResponseController(x.w)
	stop := context.AfterFunc(ctx, func() { _ = control.SetReadDeadline(time.Now()) })
	defer stop()
	body, err := bodies.Read(ctx, x.r, maxBody, nil)
	switch _, tooLarge := errors.AsType[*http.MaxBytesError](err); {
	case tooLarge:
		return nil, &statusError{http.StatusRequestEntityTooLarge, fmt.Sprintf("the request body has more than %d bytes; send only one certificate request", maxBody)}
	case err != nil:
		return nil, &statusError{http.StatusBadRequest, "the request body is incomplete; send the request again"}
	}
	x.oneLine = x.r.UserAgent() == "" && len(withoutSpace(body)) == len(body)
	csr, err := decodeRequest(body)
	if err == nil && x.r.TLS != nil {
		err = checkBinding(csr, x.r.TLS.TLSUnique)
	}
	if err != nil {
		return nil, &statusError{http.StatusBadRequest, err.Error()}
	}
	return csr, nil
}

// decodeRequest returns the DER in a body. The body is base64 whatever the headers say (RFC 8951,
// section 3). A PEM file is accepted too, because many scripts send what openssl req has written.
func decodeRequest(body []byte) ([]byte, error) {
	der, err := issuance.DecodeRequest(body)
	if errors.Is(err, issuance.ErrNoRequest) {
		return nil, errors.New("the request body must be a certificate request (PKCS #10) in base64 or PEM; create one with openssl req -new, or encode its DER with openssl base64")
	}
	return der, err
}

// decodeBase64 ignores white space anywhere in the text.
func decodeBase64(text []byte) ([]byte, error) {
	return base64.StdEncoding.AppendDecode(nil, withoutSpace(text))
}

func withoutSpace(text []byte) []byte { return bytes.Join(bytes.Fields(text), nil) }

// checkBinding refuses a request that its client has bound to another TLS connection (RFC 7030,
// section 3.5). The binding is the tls-unique value in base64, which TLS 1.3 does not have.
func checkBinding(csr, tlsUnique []byte) error {
	if len(tlsUnique) == 0 {
		return nil
	}
	given, err := base64.StdEncoding.DecodeString(challengePassword(csr))
	if err == nil && len(given) == len(tlsUnique) && !bytes.Equal(given, tlsUnique) {
		return errors.New("the challengePassword of the certificate request is not the tls-unique value of this connection; create a new request for each connection, or leave the attribute out")
	}
	return nil
}

// challengePassword returns that attribute of a request. It returns empty text if there is none, and
// for a malformed request, which the issuer refuses.
func challengePassword(csr []byte) string {
	parsed, err := x509.ParseCertificateRequest(csr)
	if err != nil {
		return ""
	}
	var info struct {
		Version      int
		Subject, Key asn1.RawValue
		Attributes   []struct {
			Type   asn1.ObjectIdentifier
			Values []asn1.RawValue `asn1:"set"`
		} `asn1:"tag:0"`
	}
	if _, err := asn1.Unmarshal(parsed.RawTBSCertificateRequest, &info); err != nil {
		return ""
	}
	for _, a := range info.Attributes {
		if a.Type.Equal(asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 7}) && len(a.Values) > 0 {
			return string(a.Values[0].Bytes)
		}
	}
	return ""
}
