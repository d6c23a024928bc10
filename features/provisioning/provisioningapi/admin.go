package provisioningapi

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/enrollment/document"
	"github.com/gemello/gemello/internal/users"
)

// adminID is the place of the ID in a path such as /api/v1/enrollments/ID.
const adminID = 3

// AdminRoutes returns the routes of the admin API for the ID scope, enrollments, groups and
// registrations. permit returns an error unless the user of a call has a right.
func AdminRoutes(o Options, permit func(c *rest.Call, right users.Right, topics ...string) error) []rest.Route {
	h := newHandlers(o)
	groups := adminCollection{collection{h, true}, permit}
	return slices.Concat(
		adminCollection{collection{h, false}, permit}.routes("enrollments", "{enrollment}", "enrollment"),
		groups.routes("enrollment-groups", "{group}", "enrollment_group"),
		[]rest.Route{
			{Method: http.MethodGet, Path: "provisioning", Name: "get_provisioning", Right: users.ReadHub, Handle: h.getScope},
			{Method: http.MethodPut, Path: "provisioning", Name: "put_provisioning", Right: users.Administer, Handle: h.putScope},
			{Method: http.MethodGet, Path: "enrollment-groups/{group}/keys/{registration}", Name: "get_enrollment_group_key", Right: users.Administer, Handle: withID(adminID, groups.deviceKeys)},
			{Method: http.MethodGet, Path: "registrations", Name: "list_registrations", Right: users.ReadHub, Handle: h.listRegistrations},
			{Method: http.MethodGet, Path: "registrations/{registration}", Name: "get_registration", Right: users.ReadHub, Handle: withID(adminID, h.getRegistration)},
			{Method: http.MethodDelete, Path: "registrations/{registration}", Name: "delete_registration", Right: users.Operate, Handle: withID(adminID, h.deleteRegistration)},
		})
}

// adminCollection serves a collection in the admin API.
type adminCollection struct {
	collection
	permit func(c *rest.Call, right users.Right, topics ...string) error
}

func (k adminCollection) routes(path, id, name string) []rest.Route {
	one := path + "/" + id
	return []rest.Route{
		{Method: http.MethodGet, Path: path, Name: "list_" + name + "s", Right: users.ReadHub, Handle: k.getList},
		{Method: http.MethodPost, Path: path, Name: "bulk_" + name + "s", Right: users.Administer, Handle: k.postBulk},
		{Method: http.MethodGet, Path: one, Name: "get_" + name, Right: users.ReadHub, Handle: withID(adminID, k.getOne)},
		{Method: http.MethodPut, Path: one, Name: "put_" + name, Right: users.Operate, Handle: withID(adminID, k.putOne)},
		{Method: http.MethodDelete, Path: one, Name: "delete_" + name, Right: users.Operate, Handle: withID(adminID, k.delete)},
	}
}

// detail reads the parameter keys, which only an admin can set. id is for the log.
func (k adminCollection) detail(c *rest.Call, id string) (document.Detail, error) {
	switch keys := c.R.URL.Query().Get("keys"); keys {
	case "", "false":
		return document.Public, nil
	case "true":
		if err := k.permit(c, users.Administer); err != nil {
			return document.Public, fmt.Errorf("%w; only an admin can see keys", err)
		}
		k.logKeys(c, id)
		return document.Whole, nil
	default:
		return document.Public, fmt.Errorf("%w: the parameter 'keys' must be true or false, not %.20q", device.ErrArgument, keys)
	}
}

func adminPage(c *rest.Call) (page, error) {
	q := c.R.URL.Query()
	p := page{enrollment.Key(q.Get("after")), defaultPage}
	if text := q.Get("limit"); text != "" {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 || n > maxPage {
			return p, fmt.Errorf("%w: the parameter 'limit' must be a number from 1 to %d, not %.20q", device.ErrArgument, maxPage, text)
		}
		p.limit = n
	}
	return p, nil
}

func replyList(c *rest.Call, member string, list any, next string) error {
	body := map[string]any{member: list}
	if next != "" {
		body["next"] = next
	}
	return reply(c, body)
}

func (k adminCollection) getList(ctx context.Context, c *rest.Call) error {
	p, err := adminPage(c)
	if err != nil {
		return err
	}
	detail, err := k.detail(c, "")
	if err != nil {
		return err
	}
	list, next, err := k.list(ctx, p, detail)
	if err != nil {
		return err
	}
	if !c.User.May(users.Administer) {
		for i := range list {
			hideWebhook(&list[i])
		}
	}
	return replyList(c, k.listMember(), list, next)
}

func (k adminCollection) getOne(ctx context.Context, c *rest.Call, id string) error {
	detail, err := k.detail(c, id)
	if err != nil {
		return err
	}
	d, err := k.object(ctx, id, detail)
	if err != nil {
		return err
	}
	if !c.User.May(users.Administer) {
		hideWebhook(&d)
	}
	return replyEnrollment(c, http.StatusOK, &d)
}

// putOne creates an enrollment, or updates it if the request has If-Match.
func (k adminCollection) putOne(ctx context.Context, c *rest.Call, id string) (err error) {
	given, err := k.decode(c, id)
	if err != nil {
		return err
	}
	ifMatch, detail, admin := rest.IfMatch(c.R.Header), document.Whole, c.User.May(users.Administer)
	if !admin {
		var part string
		if part, ifMatch, err = k.adminOnlyChange(ctx, given, ifMatch); err != nil {
			return err
		}
		if part != "" {
			return fmt.Errorf("%w; only an admin can set an enrollment's %s", k.permit(c, users.Administer), part)
		}
		detail = document.Public
	}
	e, err := k.put(ctx, given, ifMatch, admin, c.Audit)
	if err != nil {
		return err
	}
	d, err := k.objects.FromEnrollment(&e, detail)
	if err != nil {
		return err
	}
	if !admin {
		hideWebhook(&d)
	}
	status := http.StatusOK
	if ifMatch == "" {
		status = http.StatusCreated
	}
	rest.SetETag(c.W.Header(), rest.BareETag(d.ETag))
	return c.Reply(status, rest.Marshal(struct {
		*document.Enrollment
		Warnings []string `json:"warnings,omitempty"`
	}{&d, append(k.parentWarnings(ctx, &e), k.groupTags().Warnings(tagWritersOf(e)...)...)}))
}

func (k adminCollection) postBulk(ctx context.Context, c *rest.Call) error {
	b, err := k.decodeBulk(c, adminBulk)
	if err != nil {
		return err
	}
	type failed struct {
		bulkError
		Index  int    `json:"index"`
		Status int    `json:"status"`
		Code   string `json:"code"`
	}
	result := struct {
		IsSuccessful bool     `json:"isSuccessful"`
		Unchanged    int      `json:"unchanged"`
		Errors       []failed `json:"errors"`
	}{Errors: []failed{}}
	for i, o := range b.run(ctx, c.Audit) {
		if o.err != nil {
			e, f := b.failure(c, o)
			result.Errors = append(result.Errors, failed{e, i, f.Status, f.Name})
		} else if o.unchanged {
			result.Unchanged++
		}
	}
	result.IsSuccessful = len(result.Errors) == 0
	return reply(c, result)
}

// deviceKeys returns the keys with which a device of a group registers.
func (k adminCollection) deviceKeys(ctx context.Context, c *rest.Call, group string) error {
	id := c.Path[adminID+2]
	if err := enrollment.ValidID(id); err != nil {
		return err
	}
	e, err := k.find(ctx, group)
	if err != nil {
		return err
	}
	if e.Attestation != enrollment.SymmetricKey {
		return fmt.Errorf("%w: enrollment group %q has no keys, because its devices register with certificates", device.ErrArgument, e.ID)
	}
	keys, err := k.objects.Sealer.OpenEnrollment(&e)
	if err != nil {
		return err
	}
	keys = keys.Derive(id)
	k.logKeys(c, group+"/"+id)
	return reply(c, document.Keys{Primary: keys.Primary.Reveal(), Secondary: keys.Secondary.Reveal()})
}

func (h handlers) listRegistrations(ctx context.Context, c *rest.Call) error {
	p, err := adminPage(c)
	if err != nil {
		return err
	}
	group := c.R.URL.Query().Get("group")
	if group != "" {
		if err := enrollment.ValidID(group); err != nil {
			return err
		}
	}
	list, next, err := h.registrations(ctx, group, p)
	if err != nil {
		return err
	}
	return replyList(c, "registrations", list, next)
}

// scope is what a device needs to find the provisioning service.
type scope struct {
	IDScope  string `json:"idScope"`
	HostName string `json:"hostName"`
}

func (h handlers) getScope(ctx context.Context, c *rest.Call) error {
	if err := h.catalog.CatchUp(ctx); err != nil {
		return err
	}
	return reply(c, scope{h.catalog.IDScope(), h.objects.OwnHub()})
}

func (h handlers) putScope(ctx context.Context, c *rest.Call) error {
	var s scope
	if err := c.Decode(maxBody, &s); err != nil {
		return err
	}
	if err := h.catalog.SetIDScope(ctx, s.IDScope, c.Audit); err != nil {
		return err
	}
	return h.getScope(ctx, c)
}
