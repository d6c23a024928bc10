package hubs

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
)

// Settings are the hub's settings, as *settings.Settings provides them.
type Settings interface {
	settings.Source
	CatchUp(ctx context.Context) error
	Transact(ctx context.Context, change func(values map[string][]byte) ([]settings.Entry, error)) error
}

// Options configure Links.
type Options struct {
	Settings  Settings
	Registry  Registry
	Sealer    *credential.Sealer
	Hostnames []string // of the own hub; devices are sent to the first

	Logger     *slog.Logger          // nil: no log
	Registerer prometheus.Registerer // nil: no metrics
	Now        func() time.Time      // nil: time.Now
	Timeout    time.Duration         // of a request to another hub; 0: 10 s
	// Dial connects to another hub. If it is nil, a net.Dialer is used.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Proxy chooses the proxy for a request. If it is nil, HTTPS_PROXY and NO_PROXY are used.
	Proxy func(*http.Request) (*url.URL, error)
}

// Links holds the linked hubs. Its methods are safe for concurrent use.
type Links struct {
	o       Options
	own     *own
	metrics *metrics
	current *settings.View[snapshot]
}

// snapshot holds the linked hubs at one version of the settings. It is never modified.
type snapshot struct {
	list    []enrollment.LinkedHub
	remotes map[string]remoteLink
}

// remoteLink is another hub with its client, or with the reason why it cannot be called.
type remoteLink struct {
	link   enrollment.LinkedHub
	client *client
	err    error
}

// New returns the linked hubs of the given settings.
func New(o Options) *Links {
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Proxy == nil {
		o.Proxy = http.ProxyFromEnvironment
	}
	if o.Dial == nil {
		o.Dial = (&net.Dialer{Timeout: o.Timeout}).DialContext
	}
	l := &Links{o: o, own: &own{o.Registry, o.Sealer}, metrics: newMetrics(o.Registerer)}
	l.current = settings.NewView(o.Settings, settingPrefix, l.load)
	l.current.Get() // reports unusable links at the start, and creates their metrics
	return l
}

// Close closes the idle connections to other hubs.
func (l *Links) Close() {
	for _, r := range l.current.Get().remotes {
		if r.client != nil {
			r.client.close()
		}
	}
}

// CatchUp returns when List and Hub reflect all changes that any node made before the call.
func (l *Links) CatchUp(ctx context.Context) error {
	if err := l.o.Settings.CatchUp(ctx); err != nil {
		return fmt.Errorf("%w: %w", device.ErrUnavailable, err)
	}
	return nil
}

// List returns the own hub, and then the other hubs in the order of their names. The caller must not
// modify the list.
func (l *Links) List() []enrollment.LinkedHub { return l.current.Get().list }

// Hub returns the registry of the hub with the given name. The error wraps enrollment.ErrHubNotFound if
// the hub is not linked. Get a Hub for each registration: on a busy hub, the further calls of a Hub go
// before the first calls of other Hubs.
func (l *Links) Hub(name string) (Hub, error) {
	if name == enrollment.OwnHub {
		return l.own, nil
	}
	r, ok := l.current.Get().remotes[name]
	switch {
	case !ok:
		return nil, notLinked(name)
	case r.err != nil:
		return nil, r.err
	}
	return &remote{client: r.client}, nil
}

// Name returns the name under which the hub at a host is stored, whether or not that hub is linked.
// The host may have a port.
func (l *Links) Name(host string) string {
	name := hostOnly(host)
	if slices.ContainsFunc(l.o.Hostnames, func(own string) bool { return hostOnly(own) == name }) {
		return enrollment.OwnHub
	}
	return name
}

// HostName returns the host name that devices and clients see for the hub with the given name.
func (l *Links) HostName(name string) string { return enrollment.HostName(name, l.o.Hostnames[0]) }

// hostOnly returns a host in lower case and without a port.
func hostOnly(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		address = host
	}
	return strings.ToLower(strings.Trim(address, "[]"))
}

// load decodes the settings. A hub keeps the client that it has in old unless its connection has changed.
func (l *Links) load(values map[string][]byte, old snapshot) snapshot {
	s := snapshot{remotes: map[string]remoteLink{}}
	ownLink, err := decodeLink(enrollment.OwnHub, values[settingPrefix+enrollment.OwnHub])
	if err != nil {
		l.o.Logger.Error("cannot read this hub's allocation weight, so provisioning assigns no new devices to this hub", "err", err)
		ownLink.Name = enrollment.OwnHub
	}
	s.list = append(s.list, ownLink)
	for _, key := range slices.Sorted(maps.Keys(values)) {
		name := strings.TrimPrefix(key, settingPrefix)
		if name == enrollment.OwnHub {
			continue
		}
		var r remoteLink
		before := old.remotes[name]
		switch r.link, r.err = decodeLink(name, values[key]); {
		case r.err != nil:
			r.link.Name = name // still listed, so that an operator can delete the link
		case before.client != nil && sameConnection(&before.link, &r.link):
			r.client = before.client
		default:
			r.client, r.err = newClient(&r.link, &l.o, l.metrics.of(name))
		}
		if r.err != nil && before.err == nil {
			l.o.Logger.Error("cannot use a linked hub; delete the link and add it again", "hub", name, "err", r.err)
		}
		s.list, s.remotes[name] = append(s.list, r.link), r
	}
	for name, before := range old.remotes {
		r, linked := s.remotes[name]
		if before.client != nil && before.client != r.client {
			before.client.close()
		}
		if !linked {
			l.metrics.forget(name)
		}
	}
	return s
}

func sameConnection(a, b *enrollment.LinkedHub) bool {
	return a.Address == b.Address && a.Policy == b.Policy && a.CA == b.CA && bytes.Equal(a.Key, b.Key)
}
