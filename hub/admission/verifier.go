package admission

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest"
)

// verifier holds what of a credential does not depend on the identity.
type verifier struct {
	hub *Hub
	// token is the text of a well-formed token, or "". A session keeps its verifier, and the parsed
	// token would take more memory than a text that thousands of devices may share.
	token        string
	policy       string // that the token names, or ""
	key          string // the device's own key, which a generic MQTT client sends instead of a token
	certificates []*x509.Certificate
	carrier      *Edge // the gateway that vouches for the client in place of a credential
	// unlessEdge is the refusal of a token for $edgeHub, which only an edge device may use as its own.
	unlessEdge error
}

// admitted is a credential that an identity accepts.
type admitted struct {
	auth       string // "scope;type" for the log
	credential string // which key or certificate
	generation string
	etags      string         // of the identities that a carried session depends on
	byCA       bool           // the certificate counts for the CA that signed it
	pending    bool           // the certificate is an issued one that has not been used before
	origin     *device.Origin // set if the device registered with a certificate, which can be revoked
	expires    time.Time
}

func (g *Hub) verifier(ctx context.Context, c *ingest.Credentials) (*verifier, error) {
	v := &verifier{hub: g, key: c.Key, certificates: c.PeerCertificates}
	ref := device.Ref{Device: c.DeviceID, Module: c.ModuleID}
	if err := ref.Valid(); err != nil {
		return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
	}
	if c.Token == "" {
		if c.Key == "" && len(c.PeerCertificates) == 0 {
			return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, errNoProof)
		}
		return v, nil
	}
	t, err := credential.ParseToken(c.Token)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
	}
	if err := g.covers(ctx, t, ref); errors.Is(err, device.ErrBusy) {
		return nil, err
	} else if err != nil {
		v.unlessEdge = fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
		if !g.coversHubModule(t, ref) {
			return nil, v.unlessEdge
		}
	}
	v.token, v.policy = c.Token, t.Policy
	if t.Policy != "" {
		if _, err := v.policyKeys(); err != nil {
			return nil, err
		}
	}
	return v, nil
}

// parsedToken returns the fields of the verifier's token.
func (v *verifier) parsedToken() credential.Token {
	t, _ := credential.ParseToken(v.token) // the text was parsed before, and no key verifies the zero Token
	return t
}

// verify checks the credential against an identity as it is now.
func (v *verifier) verify(id *device.Identity) (admitted, error) {
	refuse := func(format string, args ...any) (admitted, error) {
		return admitted{}, fmt.Errorf("%w: "+format, append([]any{ingest.ErrUnauthorized}, args...)...)
	}
	if v.carrier != nil {
		return v.verifyCarried(id)
	}
	if v.unlessEdge != nil && !id.IoTEdge {
		return admitted{}, v.unlessEdge
	}
	if err := checkStatus(id); err != nil {
		return admitted{}, err
	}
	a := admitted{generation: id.GenerationID}
	sas, byCertificate := "device;sas", "device;x509"
	if id.ModuleID != "" {
		sas, byCertificate = "module;sas", "module;x509"
	}
	if v.key != "" {
		if id.Auth.Type != device.AuthSAS {
			return admitted{}, noKeys(id)
		}
		keys, err := v.hub.sealer.OpenDevice(id)
		if err != nil {
			return admitted{}, err
		}
		if a.credential, err = keys.Match(v.key); err != nil {
			return refuse("%w of %s: %w", errPassword, id.Ref(), err)
		}
		a.auth = sas // Azure's name for authentication with a symmetric key
		return a, nil
	}
	if v.token == "" {
		a.auth, a.credential = byCertificate, "certificate"
		if leaf := v.issued(); leaf != nil {
			var err error
			a.expires = leaf.NotAfter
			a.pending, err = verifyIssued(leaf, id, v.hub.Now())
			return a, err
		}
		if hasIssued(id) {
			return refuse("%w %s, which %w", errCertificate, id.Ref(), errNeedsIssued)
		}
		if id.Auth.Type == device.AuthCA {
			var err error
			if a.expires, err = v.chain(id.Ref()); err != nil {
				return refuse("%w", err)
			}
			a.byCA = true
			return a, nil
		}
		if !credential.MatchThumbprint(v.certificates[0].Raw, &id.Auth) {
			return refuse("%w %s", errCertificate, id.Ref())
		}
		if registeredByCertificate(id) {
			if err := v.hub.cas.checkProvisioned(v.certificates, id.Origin, v.hub.Now()); err != nil {
				return refuse("%w", err)
			}
			a.origin, a.expires = id.Origin, v.certificates[0].NotAfter
		}
		return a, nil
	}
	var keys credential.Keys
	if v.policy != "" {
		var err error
		if keys, err = v.policyKeys(); err != nil {
			return admitted{}, err
		}
		a.auth = "hub;sas"
	} else if ofDevice, ok, err := v.deviceKeysOf(id); err != nil {
		return admitted{}, err
	} else if ok {
		keys, a.auth = ofDevice, sas
	} else {
		if id.Auth.Type != device.AuthSAS {
			return admitted{}, noKeys(id)
		}
		var err error
		if keys, err = v.hub.sealer.OpenDevice(id); err != nil {
			return admitted{}, err
		}
		a.auth = sas
	}
	token := v.parsedToken()
	which, err := token.Verify(keys, v.hub.Now(), ClockSkew)
	if err != nil {
		return refuse("%w: %s", err, token.About())
	}
	a.credential, a.expires = which, token.Expires.Add(ClockSkew)
	return a, nil
}
