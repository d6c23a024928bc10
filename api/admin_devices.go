package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/users"
)

// adminRef is the device, or module, in the path of the admin API, where ids are
// always percent-encoded.
func adminRef(c *rest.Call) (device.Ref, error) { return refIn(c.Path[2:]) }

// adminDevice is adminRef for what only devices have.
func adminDevice(c *rest.Call) (string, error) {
	ref, err := adminRef(c)
	if err == nil && ref.Module != "" {
		err = rest.ErrNotYet
	}
	return ref.Device, err
}

func (a *Admin) listDevices(ctx context.Context, c *rest.Call) error {
	q := c.R.URL.Query()
	limit := 100
	if v := q.Get("limit"); v != "" {
		n, err := strconv.Atoi(v)
		if err != nil || n < 1 || n > maxTop {
			return fmt.Errorf("%w: the parameter 'limit' must be a number from 1 to %d, not %.20q", device.ErrArgument, maxTop, v)
		}
		limit = n
	}
	entries, err := a.identities(ctx, c, q.Get("after"), limit)
	if err != nil {
		return err
	}
	out := struct {
		Devices []deviceJSON `json:"devices"`
		Next    string       `json:"next,omitempty"`
	}{Devices: make([]deviceJSON, len(entries))}
	for i, e := range entries {
		if out.Devices[i], err = deviceOf(a.keyOpener(c), e); err != nil {
			return err
		}
	}
	if len(entries) == limit {
		out.Next = entries[limit-1].Identity.DeviceID
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

func (a *Admin) getDevice(ctx context.Context, c *rest.Call) error {
	ref, err := adminRef(c)
	if err != nil {
		return err
	}
	e, err := a.o.Hub.Identity(ctx, ref)
	if err != nil {
		return err
	}
	if err := a.View(ctx, c).HideParents(&e.Identity); err != nil {
		return err
	}
	return a.replyDevice(c, http.StatusOK, e)
}

func (a *Admin) replyDevice(c *rest.Call, status int, e device.Entry) error {
	body, err := render(a.keyOpener(c), e)
	if err != nil {
		return err
	}
	rest.SetETag(c.W.Header(), e.Identity.ETag)
	return c.Reply(status, body)
}

// putDevice creates with If-None-Match: *, updates with If-Match, and does what
// fits without either.
func (a *Admin) putDevice(ctx context.Context, c *rest.Call) error {
	ref, err := adminRef(c)
	if err != nil {
		return err
	}
	in := new(deviceInput)
	if err := c.Decode(maxDeviceBody, in); err != nil {
		return err
	}
	match := rest.IfMatch(c.R.Header)
	create := rest.BareETag(c.R.Header.Get("If-None-Match")) == "*"
	if create && match != "" {
		return fmt.Errorf("%w: If-Match and If-None-Match cannot be used together", device.ErrArgument)
	}
	if in, err = in.keepIssued(ctx, a.o.Hub, ref, create); err != nil {
		return err
	}
	hub := a.o.Hub
	if !c.User.May(users.Administer) {
		hub = NonAdminHub{hub, a.o.Revoked}
		if match, create, err = a.keepCredentials(ctx, c, ref, in, match, create); err != nil {
			return err
		}
	}
	change, err := in.change(ref, match, a.o.Sealer, a.Random, c.Audit)
	if err != nil {
		return err
	}
	if in.InitialTwin != nil {
		change.Twin = *in.InitialTwin // no tag is protected here, because limited users cannot create devices
	}
	status := http.StatusOK
	if match == "" {
		status = http.StatusCreated
	}
	e, err := hub.PutIdentity(ctx, change)
	if match == "" && !create && (errors.Is(err, device.ErrExists) || errors.Is(err, device.ErrModuleExists)) {
		status = http.StatusOK
		change.IfMatch = "*"
		e, err = hub.PutIdentity(ctx, change)
	}
	if err != nil {
		return err
	}
	return a.replyDevice(c, status, e)
}

func (a *Admin) deleteDevice(ctx context.Context, c *rest.Call) error {
	ref, err := adminRef(c)
	if err != nil {
		return err
	}
	if err := a.o.Hub.DeleteIdentity(ctx, ref, rest.IfMatch(c.R.Header), c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}

func (a *Admin) getTwin(ctx context.Context, c *rest.Call) error {
	ref, err := adminRef(c)
	if err != nil {
		return err
	}
	if q := c.R.URL.Query(); q.Has("at") || q.Has("version") {
		return a.pastTwin(c, ref)
	}
	d, err := a.o.Hub.Twin(ctx, ref)
	if err != nil {
		return err
	}
	return a.replyTwin(ctx, c, d)
}

func (a *Admin) patchTwin(ctx context.Context, c *rest.Call) error {
	ref, err := a.refToChange(c)
	if err != nil {
		return err
	}
	body, err := c.Body(device.MaxPatchBytes)
	if err != nil {
		return err
	}
	d, err := a.changeTwin(ctx, c, device.TwinChange{
		DeviceID: ref.Device, ModuleID: ref.Module, Body: body, Replace: c.R.Method == http.MethodPut,
		IfMatch: rest.IfMatch(c.R.Header), Audit: c.Audit,
	})
	if err != nil {
		return err
	}
	return a.replyTwin(ctx, c, d)
}

// filesConnectionString answers with what storage tools take, which holds the key of all files.
func (a *Admin) filesConnectionString(c *rest.Call) error {
	if a.o.Files == nil {
		return rest.ErrNotYet
	}
	text, err := a.o.Files.FilesConnectionString(c.R.URL.Query().Get("hostname"))
	if err != nil {
		return err
	}
	a.Log.Info("returned a connection string to a client", "name", "files", "address", c.R.RemoteAddr, "request", c.RequestID)
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		ConnectionString string `json:"connectionString"`
	}{text}))
}

// connectionString answers with the connection string of a policy, device or
// module. It is a view of a key, so it is logged with its name.
func (a *Admin) connectionString(ctx context.Context, c *rest.Call) error {
	q := c.R.URL.Query()
	if len(a.o.Hostnames) == 0 {
		return fmt.Errorf("cannot build a connection string because this node has no host name%.0w", device.ErrNoObject)
	}
	cs := credential.ConnectionString{HostName: a.o.Hostnames[0]}
	if h := q.Get("hostname"); h != "" {
		cs.HostName = h
	}
	if q.Get("files") == "true" {
		return a.filesConnectionString(c)
	}
	name, id, module := q.Get("policy"), q.Get("device"), q.Get("module")
	slot := q.Get("key")
	if slot == "" {
		slot = credential.Primary
	}
	pick := func(k credential.Keys) credential.Key {
		if slot == credential.Secondary {
			return k.Secondary
		}
		return k.Primary
	}
	switch {
	case slot != credential.Primary && slot != credential.Secondary:
		return fmt.Errorf("%w: the parameter 'key' must be %s or %s, not %.20q", device.ErrArgument, credential.Primary, credential.Secondary, slot)
	case (name == "") == (id == ""):
		return fmt.Errorf("%w: exactly one of the parameters 'policy' and 'device' is required", device.ErrArgument)
	case id == "" && module != "":
		return fmt.Errorf("%w: the parameter 'module' requires the parameter 'device'", device.ErrArgument)
	case name != "":
		p, ok := a.o.Policies.Policy(name)
		if !ok {
			return fmt.Errorf("%w: shared access policy %.70q does not exist", device.ErrNoObject, name)
		}
		cs.KeyName, cs.Key = p.Name, pick(p.Keys)
	default:
		ref := device.Ref{Device: id, Module: module}
		if err := ref.Valid(); err != nil {
			return err
		}
		e, err := a.o.Hub.Identity(ctx, ref)
		if err != nil {
			return err
		}
		keys, err := a.o.Sealer.OpenDevice(&e.Identity)
		if err != nil {
			return err
		}
		cs.DeviceID, cs.ModuleID, cs.Key = id, module, pick(keys)
		cs.X509 = e.Identity.Auth.Type != device.AuthSAS
	}
	a.Log.Info("returned a connection string to a client", "policy", name, "device", id, "module", module, "address", c.R.RemoteAddr, "request", c.RequestID)
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		ConnectionString string `json:"connectionString"`
	}{cs.Reveal()}))
}
