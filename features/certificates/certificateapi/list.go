package certificateapi

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/features/certificates/expiry"
	"github.com/gemello/gemello/internal/duration"
)

const defaultPage = 100

func (h handlers) list(ctx context.Context, c *rest.Call) error {
	now := h.Now()
	q, err := parseQuery(c.R.URL.Query(), now)
	if err != nil {
		return err
	}
	var page []device.CertificateHolder
	if c.Group == nil {
		page, err = h.Registry.Certificates(ctx, q)
	} else {
		page, err = h.pageOfGroup(ctx, q, c.Group)
	}
	if err != nil {
		return err
	}
	out := struct {
		Certificates []Holder `json:"certificates"`
		Next         string   `json:"next,omitempty"`
	}{Certificates: make([]Holder, len(page))}
	for i := range page {
		out.Certificates[i] = holderOf(&page[i], now)
	}
	if len(page) == q.Limit {
		out.Next = page[len(page)-1].Cursor
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

func parseQuery(v url.Values, now time.Time) (q device.CertificateQuery, err error) {
	q.After = v.Get("after")
	if text := v.Get("revoked"); text != "" {
		if q.Revoked, err = strconv.ParseBool(text); err != nil {
			return q, fmt.Errorf("%w: revoked must be true or false, not %.40q", device.ErrArgument, text)
		}
	}
	if text := v.Get("expiring"); text != "" {
		within, err := duration.Parse(text)
		switch {
		case err != nil:
			return q, fmt.Errorf("%w: expiring must be a duration such as 30d or 12h, not %.40q", device.ErrArgument, text)
		case q.Revoked:
			return q, fmt.Errorf("%w: a revoked device has no certificate that could expire; use either expiring or revoked", device.ErrArgument)
		}
		q.Before = now.Add(within)
	}
	q.Limit, err = rest.PageSize(v.Get("limit"), defaultPage, device.MaxCertificatePage)
	return q, err
}

// pageOfGroup reads on until it has a full page of the group's devices. A shorter page with a cursor
// would reveal the devices in between.
func (h handlers) pageOfGroup(ctx context.Context, q device.CertificateQuery, g *group.Group) (page []device.CertificateHolder, _ error) {
	members, err := h.Groups.Watch(ctx, g)
	if err != nil {
		return nil, err
	}
	defer members.Close()
	limit := q.Limit
	for q.Limit = device.MaxCertificatePage; len(page) < members.Len(); {
		all, err := h.Registry.Certificates(ctx, q)
		if err != nil {
			return nil, err
		}
		for i := range all {
			if q.After = all[i].Cursor; members.Has(all[i].DeviceID) {
				if page = append(page, all[i]); len(page) == limit {
					return page, members.Err()
				}
			}
		}
		if len(all) < q.Limit {
			break
		}
	}
	return page, members.Err()
}

func holderOf(d *device.CertificateHolder, now time.Time) Holder {
	s := &d.Issued
	out := Holder{DeviceID: d.DeviceID, State: "valid", Certificate: s.InUse(), Used: !s.Current.IsZero(), Revoked: s.Revoked, Deleted: d.Deleted}
	if out.Used {
		out.Renewal = s.Pending
	}
	switch {
	case s.IsRevoked():
		out.State = "revoked"
	case d.Status == device.Disabled:
		out.State = "disabled"
	case !now.Before(out.Certificate.NotAfter):
		out.State = "expired"
	case expiry.Overdue(s, now):
		out.State = "overdue"
	}
	return out
}
