package provisioningapi

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"regexp"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/enrollment/document"
)

// selectAll matches the ways in which clients ask for every item. The path says which items they mean.
var selectAll = regexp.MustCompile(`(?i)^\s*((select\s*)?\*(\s*from\s+\w+)?)?\s*;?\s*$`)

const maxQueryBody = 16 << 10

// queryPage reads the query and the paging headers of a request. A query with a condition is refused:
// if it were ignored, a client that deletes what it finds would delete everything.
func queryPage(c *rest.Call) (p page, err error) {
	body, err := c.Body(maxQueryBody)
	if err != nil {
		return p, err
	}
	var specification struct{ Query string }
	switch body = bytes.TrimSpace(body); {
	case len(body) == 0:
	case body[0] == '"': // the samples of the Node SDK pass the text alone
		err = rest.DecodeJSON(body, &specification.Query)
	default:
		err = rest.DecodeJSON(body, &specification)
	}
	if err != nil {
		return p, err
	}
	if !selectAll.MatchString(specification.Query) {
		return p, fmt.Errorf("%w: the query %.100q is not supported; use SELECT *, and filter the results in the client", device.ErrArgument, specification.Query)
	}
	if token := c.R.Header.Get(rest.HeaderContinuation); token != "" {
		after, err := base64.RawURLEncoding.DecodeString(token)
		if p.after = enrollment.Key(string(after)); err != nil || enrollment.ValidID(p.after) != nil {
			return p, fmt.Errorf("%w: the header %s does not contain a continuation token that this hub issued; start the query again without the header", device.ErrArgument, rest.HeaderContinuation)
		}
	}
	p.limit, err = rest.PageSize(c.R.Header.Get(rest.HeaderMaxItems), defaultPage, maxPage)
	return p, err
}

// replyPage omits the continuation on the last page, because the Node SDK goes on while the header is present.
func replyPage(c *rest.Call, itemType string, list any, next string) error {
	c.W.Header().Set(rest.HeaderItemType, itemType)
	if next != "" {
		c.W.Header().Set(rest.HeaderContinuation, base64.RawURLEncoding.EncodeToString([]byte(next)))
	}
	return reply(c, list)
}

func (k serviceCollection) query(ctx context.Context, c *rest.Call) error {
	p, err := queryPage(c)
	if err != nil {
		return err
	}
	list, next, err := k.list(ctx, p, document.Public)
	if err != nil {
		return err
	}
	if k.onlyReads(c) {
		for i := range list {
			hideWebhook(&list[i])
		}
	}
	if k.group {
		return replyPage(c, "EnrollmentGroup", list, next)
	}
	readers, ctx := errgroup.WithContext(ctx)
	readers.SetLimit(bulkWorkers)
	for i := range list {
		readers.Go(func() error { return k.addRegistration(ctx, &list[i]) })
	}
	if err := readers.Wait(); err != nil {
		return err
	}
	return replyPage(c, "Enrollment", list, next)
}

func (h handlers) queryRegistrations(ctx context.Context, c *rest.Call, group string) error {
	p, err := queryPage(c)
	if err != nil {
		return err
	}
	list, next, err := h.registrations(ctx, group, p)
	if err != nil {
		return err
	}
	return replyPage(c, "DeviceRegistration", list, next)
}
