package resourceapi

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/users"
)

// Settings is the part of the hub's settings that a catalog uses.
type Settings interface {
	CatchUpShared(context.Context) error
	Origins() map[resource.Ref]resource.Origin
}

// Catalog knows the resources of all kinds. The zero value has none.
type Catalog struct {
	Settings Settings
	Sources  []resource.Source
	// Clustered says that a restart applies only what has changed in the configuration, or is missing in the hub.
	Clustered bool
}

// Entry is a resource with its origin and links.
type Entry struct {
	resource.Resource
	Origin   resource.Origin `json:"origin"`
	Reads    []resource.Link `json:"reads,omitempty"`
	Provides []resource.Link `json:"provides,omitempty"`
}

// Detail is an entry with its neighbors in the graph.
type Detail struct {
	Entry
	// Providers are the resources that provide what the entry reads, such as the type of a field.
	Providers []resource.Ref `json:"providers,omitempty"`
	UsedBy    []resource.Use `json:"usedBy,omitempty"`
}

// List has the resources that a user may see.
type List struct {
	Resources []Entry `json:"resources"`
	// Hidden has the kinds that the user may not see.
	Hidden []resource.Kind `json:"hidden,omitempty"`
	// Limits has how many resources of each kind the hub can have, or 0.
	Limits map[resource.Kind]int `json:"limits"`
}

// Graph returns the graph of the listed resources.
func (l *List) Graph() resource.Graph {
	g := resource.Graph{}
	for _, e := range l.Resources {
		g[e.Ref] = resource.Uses{Reads: e.Reads, Provides: e.Provides}
	}
	return g
}

// Find returns the entry of a resource, or nil.
func (l *List) Find(ref resource.Ref) *Entry {
	if i := slices.IndexFunc(l.Resources, func(e Entry) bool { return e.Ref == ref }); i >= 0 {
		return &l.Resources[i]
	}
	return nil
}

// Configured returns the resources of this node's configuration.
func (h *Catalog) Configured() (refs []resource.Ref) {
	for _, s := range h.Sources {
		for _, name := range s.Configured {
			refs = append(refs, s.Kind.Named(name))
		}
	}
	return refs
}

func (h *Catalog) origins() map[resource.Ref]resource.Origin {
	if h.Settings == nil {
		return nil
	}
	origins := h.Settings.Origins()
	for _, ref := range h.Configured() {
		origin := origins[ref]
		origin.Configured = true
		origins[ref] = origin
	}
	return origins
}

// List returns the resources of some kinds that a user may see, by kind and name.
func (h *Catalog) List(ctx context.Context, u users.User, kinds []resource.Kind) (*List, error) {
	list := &List{Resources: []Entry{}, Limits: map[resource.Kind]int{}}
	if h.Settings == nil {
		return list, nil
	}
	if err := h.Settings.CatchUpShared(ctx); err != nil {
		return nil, fmt.Errorf("cannot list the hub's resources: %w", err)
	}
	origins := h.origins()
	for _, s := range h.Sources {
		if !slices.Contains(kinds, s.Kind) {
			continue
		}
		if !u.May(s.Right) {
			list.Hidden = append(list.Hidden, s.Kind)
			continue
		}
		list.Limits[s.Kind] = s.Limit
		found, err := s.List(ctx, u)
		if err != nil {
			return nil, fmt.Errorf("cannot list the hub's %ss: %w", s.Kind.Noun(), err)
		}
		for _, r := range found {
			var uses resource.Uses
			if r.Uses != nil {
				uses = r.Uses()
			}
			list.Resources = append(list.Resources, Entry{*r, origins[r.Ref], uses.Reads, uses.Provides})
		}
	}
	slices.SortFunc(list.Resources, func(a, b Entry) int { return a.Compare(b.Ref) })
	return list, nil
}

// Graph returns the graph of the resources that a user may see. It leaves out the topics themselves, which read
// nothing, and which only the log can list.
func (h *Catalog) Graph(ctx context.Context, u users.User) (resource.Graph, error) {
	list, err := h.List(ctx, u, slices.DeleteFunc(resource.Kinds(), func(k resource.Kind) bool { return k == resource.Topic }))
	if err != nil {
		return nil, err
	}
	return list.Graph(), nil
}

// Routes returns the routes that list resources.
func (h *Catalog) Routes() []rest.Route {
	return []rest.Route{
		{Method: http.MethodGet, Path: "resources", Name: "list_resources", Right: users.ReadHub, Handle: h.list},
		{Method: http.MethodGet, Path: "resources/{kind}/{name}", Name: "get_resource", Right: users.ReadHub, Handle: h.get},
	}
}

func (h *Catalog) list(ctx context.Context, c *rest.Call) error {
	kinds := resource.Kinds()
	if only := resource.Kind(c.R.URL.Query().Get("kind")); slices.Contains(kinds, only) {
		kinds = []resource.Kind{only}
	} else if only != "" {
		return fmt.Errorf("%w: unknown kind %.40q; use one of %v", device.ErrArgument, only, kinds)
	}
	list, err := h.List(ctx, c.User, kinds)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(list))
}

func (h *Catalog) get(ctx context.Context, c *rest.Call) error {
	ref := resource.Kind(c.Path[3]).Named(c.Path[4])
	list, err := h.List(ctx, c.User, []resource.Kind{ref.Kind})
	if err != nil {
		return err
	}
	entry := list.Find(ref)
	if entry == nil {
		return fmt.Errorf("%w: the resource %.300q does not exist, or your role cannot see it", device.ErrNoObject, ref.ID())
	}
	g, err := h.Graph(ctx, c.User)
	if err != nil {
		return err
	}
	g.Put(ref, &entry.Resource)
	d := Detail{Entry: *entry, UsedBy: g.UsedBy(ref)}
	for _, read := range entry.Reads {
		d.Providers = append(d.Providers, slices.DeleteFunc(g.Providers(read), func(p resource.Ref) bool { return p == read.Ref })...)
	}
	slices.SortFunc(d.Providers, resource.Ref.Compare)
	d.Providers = slices.Compact(d.Providers)
	rest.SetETag(c.W.Header(), entry.ETag)
	return c.Reply(http.StatusOK, rest.Marshal(d))
}
