package provisioningapi

import (
	"context"
	"log/slog"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment/document"
	"github.com/gemello/gemello/device/group/protect"
)

// Options are what the routes of both APIs work with.
type Options struct {
	Catalog   Catalog
	Sealer    *credential.Sealer
	Hostnames []string // of the own hub; the first name is shown
	// Identity reads a device of the own hub, for warnings. It may be nil.
	Identity func(context.Context, device.Ref) (device.Entry, error)
	// GroupTags returns the tags that the groups of limited users depend on. It may be nil.
	GroupTags func() protect.Tags
	Logger    *slog.Logger // records who was shown keys; nil: discard
}

// handlers has the operations that the two APIs share.
type handlers struct {
	catalog   Catalog
	identity  func(context.Context, device.Ref) (device.Entry, error)
	objects   document.Converter
	log       *slog.Logger
	groupTags func() protect.Tags
}

func newHandlers(o Options) handlers {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.GroupTags == nil {
		o.GroupTags = func() protect.Tags { return nil }
	}
	return handlers{o.Catalog, o.Identity, document.Converter{Sealer: o.Sealer, Hostnames: o.Hostnames}, o.Logger, o.GroupTags}
}

// logKeys records that a response contains keys. The ID is empty for a list.
func (h handlers) logKeys(c *rest.Call, id string) {
	h.log.Info("returned enrollment keys to a client", "operation", c.Operation, "id", id, "actor", c.Audit.Actor, "address", c.R.RemoteAddr, "request", c.RequestID)
}

func reply(c *rest.Call, body any) error { return c.Reply(http.StatusOK, rest.Marshal(body)) }
