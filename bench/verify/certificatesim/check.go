package certificatesim

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

// checkEnd checks, after the last kill, that every device is still let in or kept out as it should be,
// and that the hub's lists agree with what the devices hold.
func (r *run) checkEnd(ctx context.Context) error {
	err := inParallel(ctx, len(r.devices), func(ctx context.Context, i int) error {
		d := r.devices[i]
		if d.ban != nil {
			return d.checkBan(ctx)
		}
		if !expired(d.current) {
			if err := d.connectOnce(ctx, d.current); err == nil || ctx.Err() != nil {
				return ctx.Err()
			} else if !expired(d.current) {
				r.note(&r.verdict.LockedOut, "%s is locked out after the last round: %v", d.id, err)
				return nil
			}
		}
		return d.refresh(ctx)
	})
	if err != nil {
		return err
	}
	listed, err := r.listedCertificates(ctx)
	if err != nil {
		return err
	}
	revoked, err := r.revokedSerials(ctx)
	if err != nil {
		return err
	}
	r.compareLists(listed, revoked)
	return r.hub.Failure()
}

// compareLists compares the devices with the thumbprints that the hub lists for them, and with the serial
// numbers on its revocation list.
func (r *run) compareLists(listed map[string]string, revoked map[string]bool) {
	for _, d := range r.devices {
		if own := credential.DescribeIssued(d.current.Leaf, "").Thumbprint; d.ban == nil && listed[d.id] != own {
			r.note(&r.verdict.Wrong, "the hub lists the certificate %q for %s, which uses %s", listed[d.id], d.id, own)
		}
		for _, c := range d.held() {
			switch serial := c.Leaf.SerialNumber; {
			case d.ban == nil && revoked[serial.String()]:
				r.note(&r.verdict.Wrong, "the revocation list has the certificate %X, which %s uses", serial, d.id)
			case d.ban != nil && !revoked[serial.String()] && !expired(c):
				r.note(&r.verdict.Wrong, "the revocation list lacks the certificate %X of %s, which was %s", serial, d.id, d.ban.name)
			}
		}
	}
}

// listedCertificates returns the thumbprint of the certificate in use by device ID.
func (r *run) listedCertificates(ctx context.Context) (map[string]string, error) {
	listed := map[string]string{}
	for query := (url.Values{"limit": {"1000"}}); ; {
		var page struct {
			Certificates []struct {
				DeviceID    string
				Certificate device.Certificate
			}
			Next string
		}
		if err := r.call(ctx, http.MethodGet, "/device-certificates", query, nil, &page); err != nil {
			return nil, err
		}
		for _, item := range page.Certificates {
			listed[item.DeviceID] = item.Certificate.Thumbprint
		}
		if page.Next == "" {
			return listed, nil
		}
		query.Set("after", page.Next)
	}
}

// revokedSerials returns the serial numbers on the hub's revocation lists, whose signatures it checks.
func (r *run) revokedSerials(ctx context.Context) (map[string]bool, error) {
	authorities, err := r.authorities(ctx, http.MethodGet, "/device-ca")
	if err != nil {
		return nil, err
	}
	var text []byte
	err = retry(ctx, func() error {
		c, err := r.dial(ctx, nil, r.hub.Nodes[0].Ready().Listen["https"][0], nil)
		if err != nil {
			return err
		}
		defer c.close()
		if _, err = fmt.Fprintf(c, "GET /crl HTTP/1.1\r\nHost: %s\r\n\r\n", r.hub.Host); err == nil {
			text, err = c.readHTTP()
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	serials := map[string]bool{}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		list, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(authorities, func(ca *x509.Certificate) bool { return list.CheckSignatureFrom(ca) == nil }) {
			r.note(&r.verdict.Wrong, "none of the hub's CAs has signed the revocation list of %s", list.Issuer)
		}
		for _, e := range list.RevokedCertificateEntries {
			serials[e.SerialNumber.String()] = true
		}
	}
	return serials, nil
}
