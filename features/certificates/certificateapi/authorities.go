package certificateapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/certificates/authority"
	"github.com/gemello/gemello/features/certificates/castore"
	"github.com/gemello/gemello/features/certificates/crl"
	"github.com/gemello/gemello/features/certificates/expiry"
)

// countTimeout keeps an unavailable partition from hiding the CAs.
const countTimeout = 5 * time.Second

func (h handlers) show(ctx context.Context, c *rest.Call) error {
	list, err := h.CAs.List(ctx)
	switch {
	case errors.Is(err, issuance.ErrNoCA):
		return c.Reply(http.StatusOK, rest.Marshal(CAs{CAs: []CA{}}))
	case err != nil:
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(h.describe(ctx, list)))
}

func (h handlers) create(ctx context.Context, c *rest.Call) error {
	return h.start(ctx, c, h.CAs.Create, http.StatusCreated)
}

func (h handlers) rotate(ctx context.Context, c *rest.Call) error {
	return h.start(ctx, c, h.CAs.Rotate, http.StatusOK)
}

func (h handlers) start(ctx context.Context, c *rest.Call, store func(context.Context, castore.Source, device.Audit) error, status int) error {
	var in NewCA
	if err := decode(c, &in); err != nil {
		return err
	}
	if in.Certificate == "" && in.Key != "" {
		return fmt.Errorf("%w: the request has a key but no certificate; send both, or neither", device.ErrArgument)
	}
	if err := store(ctx, castore.Source{Certificate: in.Certificate, Key: cmp.Or(in.Key, in.Certificate)}, c.Audit); err != nil {
		return err
	}
	list, err := h.CAs.Known()
	if err != nil {
		return err
	}
	out := h.describe(ctx, list)
	if len(list) > 1 && list[1].Imported && !list[0].Imported {
		out.Warnings = append(out.Warnings, "the new CA is self-signed, but the previous CA came from your PKI; to stay in that PKI, rotate again with a certificate and a key")
	}
	return c.Reply(status, rest.Marshal(out))
}

func (h handlers) describe(ctx context.Context, list []castore.CA) CAs {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	now := h.Now()
	out := CAs{CRL: h.URL(crl.Path), Warnings: list[0].Warnings(now)}
	counts, err := h.Registry.CertificateCounts(ctx, now, now.Add(expiry.Soon))
	if err == nil {
		out.Counts = total(counts)
	} else {
		out.Warnings = append(out.Warnings, "cannot count the certificates, because some devices are unavailable; see \"gemello status\"")
	}
	for _, ca := range list {
		id, c := ca.ID(), ca.Certificate()
		item := CA{
			ID: id, State: "issuing", Subject: authority.NameText(c.Subject), Issuer: authority.NameText(c.Issuer),
			Thumbprint: credential.DescribeIssued(c, id).Thumbprint,
			NotAfter:   ca.NotAfter().UTC(), Imported: ca.Imported, Created: ca.Created, Retired: ca.Retired,
			CRL: h.URL(crl.PathOf(id)), Certificate: PEM(ca.Chain),
		}
		if out.Counts != nil {
			item.Devices = new(counts.CAs[id].Devices)
		}
		if !ca.Retired.IsZero() {
			item.State, item.Until = "retired", ca.Until
			if last := counts.CAs[id].Last; last.After(item.Until) {
				item.Until = last.UTC()
			}
		}
		out.CAs = append(out.CAs, item)
	}
	return out
}

// total adds up the counts of all CAs, which were taken for now and for expiry.Soon.
func total(counts device.CertificateCounts) *Counts {
	sum := &Counts{Revoked: counts.Revoked}
	for _, c := range counts.CAs {
		sum.Devices += c.Devices
		if len(c.Before) == 2 {
			sum.Expired += c.Before[0]
			sum.Expiring += c.Before[1] - c.Before[0]
		}
	}
	return sum
}
