package allocation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/sinks/webhook"
)

// Links are the linked hubs, as *hubs.Links provides them.
type Links interface {
	CatchUp(ctx context.Context) error
	List() []enrollment.LinkedHub
	Name(host string) string
	HostName(name string) string
}

// Options configure an Allocator.
type Options struct {
	Links           Links
	Sealer          *credential.Sealer
	PrivateWebhooks bool            // routing.private_webhooks
	Timeout         time.Duration   // of a webhook; 0: 5 s
	Network         sockets.Network // nil: the machine's
}

// Allocator chooses hubs. Its methods are safe for concurrent use.
type Allocator struct {
	o      Options
	poster *webhook.Poster
	calls  callPools
}

// New returns an Allocator.
func New(o Options) *Allocator {
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	return &Allocator{o: o, poster: webhook.New(webhook.Options{Private: o.PrivateWebhooks, Network: o.Network})}
}

// Close closes the idle connections to webhooks.
func (a *Allocator) Close() { a.poster.Close() }

// Choose returns the hub where a device belongs now. An error of type *enrollment.Failure ends the
// registration as failed. Any other error is temporary.
func (a *Allocator) Choose(ctx context.Context, r *Request) (Choice, error) {
	c, err := a.choose(ctx, r)
	if f, ok := errors.AsType[*enrollment.Failure](err); !ok || f.Code != enrollment.CodeHubNotLinked {
		return c, err
	}
	// A failure is final for the device, so it must not rest on links that another node has changed.
	if err := a.o.Links.CatchUp(ctx); err != nil {
		return Choice{}, err
	}
	return a.choose(ctx, r)
}

func (a *Allocator) choose(ctx context.Context, r *Request) (Choice, error) {
	e := r.Enrollment
	if e.Allocation == enrollment.Static {
		return a.static(e)
	}
	hubs := a.candidates(e)
	if len(hubs) == 0 {
		return Choice{}, noHub("none of the enrollment's hubs is linked: %.300s", strings.Join(e.Hubs, ", "))
	}
	switch e.Allocation {
	case enrollment.Custom:
		return a.custom(ctx, r, hubs)
	case enrollment.GeoLatency:
		return geoLatency(r, hubs)
	}
	return hashed(r, hubs)
}

// candidates returns the linked hubs that an enrollment allows.
func (a *Allocator) candidates(e *enrollment.Enrollment) []enrollment.LinkedHub {
	linked := a.o.Links.List()
	if len(e.Hubs) == 0 {
		return linked
	}
	names := make([]string, len(e.Hubs))
	for i, host := range e.Hubs {
		names[i] = a.o.Links.Name(host)
	}
	return filter(linked, func(h *enrollment.LinkedHub) bool { return slices.Contains(names, h.Name) })
}

func (a *Allocator) static(e *enrollment.Enrollment) (Choice, error) {
	host := e.HubName
	if host == "" && len(e.Hubs) > 0 {
		host = e.Hubs[0]
	}
	if host == "" {
		return Choice{Hub: enrollment.OwnHub, Why: "static: the enrollment names no hub, so this hub is used"}, nil
	}
	name := a.o.Links.Name(host)
	if !contains(a.o.Links.List(), name) {
		return Choice{}, noHub("the enrollment's hub %.255s is not linked", host)
	}
	return Choice{Hub: name, Why: "static: the enrollment names this hub"}, nil
}

func noHub(format string, args ...any) error {
	return &enrollment.Failure{Code: enrollment.CodeHubNotLinked, Message: fmt.Sprintf(format, args...)}
}

func contains(hubs []enrollment.LinkedHub, name string) bool {
	return slices.ContainsFunc(hubs, func(h enrollment.LinkedHub) bool { return h.Name == name })
}

func filter(hubs []enrollment.LinkedHub, keep func(*enrollment.LinkedHub) bool) (kept []enrollment.LinkedHub) {
	for i := range hubs {
		if keep(&hubs[i]) {
			kept = append(kept, hubs[i])
		}
	}
	return kept
}
