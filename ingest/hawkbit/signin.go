package hawkbit

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"strings"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/printable"
)

// signIn authenticates the request as the device in its path.
func (x *exchange) signIn() error {
	c := Credentials{Credentials: ingest.Credentials{Protocol: "https", DeviceID: x.deviceID, Host: x.r.Host, Agent: x.r.UserAgent(), Remote: x.remote()}}
	if x.r.TLS != nil {
		c.PeerCertificates = x.r.TLS.PeerCertificates
	}
	header := x.r.Header.Get("Authorization")
	switch scheme, key, _ := strings.Cut(header, " "); {
	case strings.EqualFold(scheme, "TargetToken"):
		c.Key = strings.TrimSpace(key)
	case strings.EqualFold(scheme, "GatewayToken"):
		c.PolicyKey = strings.TrimSpace(key)
	default:
		c.Token = header
	}
	d, err := x.admit(c)
	if errors.Is(err, ingest.ErrUnauthorized) && x.literalID != x.deviceID {
		// The clients put their ID into the path without encoding it, and an ID may contain "%41".
		c.DeviceID = x.literalID
		if literal, e := x.admit(c); e == nil {
			d, x.deviceID, err = literal, x.literalID, nil
		} else if statusOf(e) >= http.StatusTooManyRequests {
			err = e // the hub is busy or unavailable, and the credentials may be valid for this ID
		}
	}
	x.device = d
	return err
}

func (x *exchange) admit(c Credentials) (Device, error) {
	if x.o.Gateway != nil {
		return nil, x.o.Gateway.Verify(x.ctx, c)
	}
	return x.o.Hub.Admit(x.ctx, c)
}

// remote returns the client's address, or the zero address if the request has no connection.
func (x *exchange) remote() netip.AddrPort {
	a, _ := netip.ParseAddrPort(x.r.RemoteAddr)
	return a
}

// maxShownID limits how many bytes of a device ID are shown before the ID is known to be valid.
const maxShownID = 300

func (x *exchange) shownID() string {
	return printable.Text(x.deviceID[:min(len(x.deviceID), maxShownID)])
}

// noteRefusal passes a failed sign-in to Options.Refused, with the causes that other HTTPS requests have.
func (x *exchange) noteRefusal(err error) {
	if x.o.Refused == nil || errors.Is(err, context.Canceled) {
		return
	}
	cause := "ServiceUnavailable"
	if errors.Is(err, ingest.ErrUnauthorized) {
		cause = "IotHubUnauthorizedAccess"
	}
	x.o.Refused(ingest.Refusal{Listener: "https", Client: x.shownID(), Remote: x.remote(), Cause: cause, Err: err})
}
