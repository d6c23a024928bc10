package typeapi

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver/script"
	"github.com/gemello/gemello/features/devicetypes/intake"
	"github.com/gemello/gemello/features/devicetypes/reread"
	"github.com/gemello/gemello/features/devicetypes/typefile"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql/pipeline"
)

// Fleet reaches devices from any node of a cluster.
type Fleet interface {
	Query(ctx context.Context, q *query.Query, from query.Cursor, limit int) (query.Page, error)
	Twin(ctx context.Context, ref device.Ref) (device.Document, error)
	Sensor(ctx context.Context, ref device.Ref) (*device.Sensor, error)
	Commands(ctx context.Context, ref device.Ref) ([]device.Command, error)
	SendCommand(ctx context.Context, c device.NewCommand) (int64, error)
	CheckCall(ctx context.Context, ref device.Ref, condition string, pollable bool) error
	Latest(ctx context.Context, ref device.Ref) (latest.Report, error)
	Wanted(ctx context.Context, ref device.Ref) ([]device.Wanted, error)
	ChangeWanted(ctx context.Context, ref device.Ref, a device.Audit) (deliveries int, _ error)
}

// Options configure the routes. All fields but Rereads, Pools and HasSensorRules are required.
type Options struct {
	Catalog *catalog.Catalog
	Engine  script.Engine
	Fleet   Fleet
	Groups  group.Finder
	Past    pastsql.Service
	Rereads *reread.Service
	Pools   *share.Registry
	// Reports returns each node's report for a type, and the nodes that did not answer.
	Reports func(context.Context, *catalog.Entry) (reports []intake.Report, missing []string)
	Clock   func(context.Context, device.Ref) intake.Clock // asks all nodes
	// Readers returns the hub's pipelines and alarm rules.
	Readers func() ([]pipeline.Definition, []alarm.Stored)
	// HasSensorRules reports whether the hub has any sensor rule.
	HasSensorRules func() bool
	// Forward makes another call of the admin API as the same user, and returns the response.
	Forward func(ctx context.Context, c *rest.Call, by device.Audit, method string, body []byte, path ...string) ([]byte, error)
}

type handler struct {
	Options
	checks *share.Pool // bounds the memory and the CPU of compiling types and running their decoders
	queues sync.Map    // a *sync.Mutex for each gateway; see sendWithinShare
}

// Routes returns the routes of device types.
func Routes(o Options) []rest.Route {
	h := &handler{Options: o, checks: o.Pools.New(share.Options{Name: "type-checks", What: "checks of device types", Size: 2, Reserved: 1, PerHolder: 1})}
	return []rest.Route{
		{Method: "GET", Path: "types", Name: "list_types", Right: users.ReadHub, Group: rest.Filtered, Handle: h.list},
		{Method: "GET", Path: "types/{name}", Name: "get_type", Right: users.ReadHub, Group: rest.Filtered, Handle: h.get},
		{Method: "PUT", Path: "types/{name}", Name: "put_type", Right: users.Operate, Edits: true, Handle: h.put},
		{Method: "DELETE", Path: "types/{name}", Name: "delete_type", Right: users.Operate, Edits: true, Handle: h.delete},
		{Method: "POST", Path: "type-preview", Name: "preview_type", Right: users.Operate, Handle: h.preview},
		{Method: "GET", Path: "type-samples", Name: "list_type_samples", Right: users.ReadHub, Handle: h.samples},
		{Method: "GET", Path: "type-suggestion", Name: "suggest_type", Right: users.ReadHub, Handle: h.suggestion},
		{Method: "GET", Path: "devices/{device}/type", Name: "get_device_type", Right: users.ReadHub, Group: rest.PathDevice, Handle: h.deviceType},
		{Method: "POST", Path: "devices/{device}/fields", Name: "set_device_fields", Right: users.Operate, Group: rest.PathDevice, Handle: h.setFields},
		{Method: "DELETE", Path: "devices/{device}/fields/{field}", Name: "withdraw_device_field", Right: users.Operate, Group: rest.PathDevice, Handle: h.withdrawField},
	}
}

func nameOf(c *rest.Call) string { return c.Path[3] }

// Summary describes a type without its drivers.
type Summary struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	// Devices is empty for a user who is limited to some devices, because it can name other devices.
	Devices  string             `json:"devices"`
	Priority int                `json:"priority"`
	Fields   []definition.Field `json:"fields"`
	Drivers  int                `json:"drivers"`
	Updated  time.Time          `json:"updated"`
	// Error says why this node cannot use the type.
	Error string `json:"error,omitempty"`
}

func summaryOf(c *rest.Call, e *catalog.Entry) Summary {
	s := Summary{Name: e.Name, Description: e.Description, Priority: e.Priority, Fields: append([]definition.Field{}, e.Fields...), Updated: e.Updated}
	if c.Group == nil {
		s.Devices = e.Devices
	}
	if e.Err != nil {
		s.Error = e.Err.Error()
	} else {
		s.Drivers = e.Compiled.DriverCount()
	}
	return s
}

// Details is a type with its usage.
type Details struct {
	Summary
	ETag string `json:"etag"`
	// Definition and YAML are left out for a user who is limited to some devices.
	Definition *definition.Type `json:"definition,omitempty"`
	YAML       string           `json:"yaml,omitempty"`
	Usage      Usage            `json:"usage"`
	Warnings   []string         `json:"warnings,omitempty"`
	Reread     reread.Status    `json:"reread,omitzero"` // not for a limited user
}

func (h *handler) list(ctx context.Context, c *rest.Call) error {
	set, err := h.Catalog.Load(ctx)
	if err != nil {
		return err
	}
	list := []Summary{}
	for _, e := range set.Entries {
		list = append(list, summaryOf(c, e))
	}
	slices.SortFunc(list, func(a, b Summary) int { return strings.Compare(a.Name, b.Name) })
	return c.Reply(http.StatusOK, rest.Marshal(map[string]any{"types": list}))
}

func (h *handler) get(ctx context.Context, c *rest.Call) error {
	set, err := h.Catalog.Load(ctx)
	if err != nil {
		return err
	}
	e := set.Named(nameOf(c))
	if e == nil {
		return catalog.NotFound(nameOf(c))
	}
	out := Details{Summary: summaryOf(c, e), ETag: e.ETag}
	if out.Usage, err = h.usage(ctx, c, e); err != nil {
		return err
	}
	if c.Group == nil && len(e.Fields) > 0 {
		text, err := typefile.Format(&e.Type)
		if err != nil {
			return err
		}
		out.Definition, out.YAML = &e.Type, string(text)
	}
	if c.Group == nil && h.Rereads != nil {
		out.Warnings, out.Reread = h.Rereads.Stale(e.Name), h.Rereads.Status(e.Name)
	}
	rest.SetETag(c.W.Header(), e.ETag)
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

func (h *handler) delete(ctx context.Context, c *rest.Call) error {
	if err := h.Catalog.Delete(ctx, nameOf(c), c.Audit); err != nil {
		return err
	}
	resource.RequestOf(ctx).Effect(resource.Type.Named(nameOf(c))).Costs = []string{"stored messages keep their readings, but the type reads no new messages"}
	return c.Empty(http.StatusNoContent)
}

// DeviceType is the type of a device or module.
type DeviceType struct {
	Type  *Summary     `json:"type"`           // nil without a type
	Clock intake.Clock `json:"clock,omitzero"` // only with the parameter clock=true
}

// typeOf returns the type of a device or module, or nil, and the document whose twin has chosen the type.
func (h *handler) typeOf(ctx context.Context, ref device.Ref) (_ *catalog.Entry, doc device.Document, _ error) {
	if err := ref.Valid(); err != nil {
		return nil, doc, err
	}
	set, err := h.Catalog.Load(ctx)
	if err != nil {
		return nil, doc, err
	}
	if doc, err = h.Fleet.Twin(ctx, ref); err != nil {
		return nil, doc, err
	}
	return set.Of(ref.Device, &doc.Twin), doc, nil
}

func refOf(c *rest.Call) device.Ref {
	return device.Ref{Device: c.Path[3], Module: c.R.URL.Query().Get("module")}
}

func (h *handler) deviceType(ctx context.Context, c *rest.Call) error {
	e, doc, err := h.typeOf(ctx, refOf(c))
	if err != nil {
		return err
	}
	var out DeviceType
	if e != nil {
		out.Type = new(summaryOf(c, e))
	}
	if e != nil && c.R.URL.Query().Get("clock") == "true" {
		clock := h.Clock(ctx, refOf(c))
		if !clock.Arrival.Before(doc.Identity.Created()) { // or it is of a deleted device
			out.Clock = clock
		}
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

func invalidf(format string, args ...any) error {
	return fmt.Errorf("%w: %s", device.ErrArgument, fmt.Sprintf(format, args...))
}
