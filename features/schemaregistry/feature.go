package schemaregistry

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/schemastore"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/schemas"
)

// maxBody has room for a bundle of CA certificates.
const maxBody = 256 << 10

// Feature returns the management of schema registries.
func Feature() hub.Feature {
	return hub.Feature{Name: "schema registries", Open: func(p *hub.Parts) (*hub.Hooks, error) {
		h := handlers{p.Schemas, p.Actors}
		return &hub.Hooks{AdminRoutes: func(*api.Admin) []rest.Route {
			const path = "schema-registries"
			return []rest.Route{
				{Method: http.MethodGet, Path: path, Name: "list_schema_registries", Right: users.ReadHub, Handle: h.list},
				{Method: http.MethodPut, Path: path, Name: "put_schema_registry", Right: users.Administer, Edits: true, Handle: h.put},
				{Method: http.MethodDelete, Path: path, Name: "delete_schema_registry", Right: users.Administer, Handle: h.delete},
			}
		}}, nil
	}}
}

// Registry is a schema registry as the API shows it.
type Registry struct {
	schemastore.Registry
	UsedBy []string `json:"usedBy"` // such as "pipeline orders"
}

// List is the response that lists the registries.
type List struct {
	Registries []Registry `json:"registries"`
}

// Request adds a registry, or replaces its credentials.
type Request struct {
	URL string `json:"url"`
	schemas.Credentials
}

type handlers struct {
	registries *schemastore.Registries
	node       *actors.Node
}

func (h handlers) list(ctx context.Context, c *rest.Call) error {
	if err := h.node.SharedSettings().CatchUpShared(ctx); err != nil {
		return err
	}
	list := List{Registries: []Registry{}}
	for _, r := range h.registries.List() {
		usedBy, err := h.usersOf(r.URL)
		if err != nil {
			return err
		}
		list.Registries = append(list.Registries, Registry{r, usedBy})
	}
	return c.Reply(http.StatusOK, rest.Marshal(list))
}

func (h handlers) put(ctx context.Context, c *rest.Call) error {
	var body Request
	if err := c.Decode(maxBody, &body); err != nil {
		return err
	}
	r, err := h.registries.Apply(ctx, body.URL, body.Credentials, c.Audit)
	if err != nil {
		return err
	}
	if resource.RequestOf(ctx).DryRun {
		return c.Empty(http.StatusNoContent)
	}
	usedBy, err := h.usersOf(r.URL)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(Registry{r, usedBy}))
}

func (h handlers) delete(ctx context.Context, c *rest.Call) error {
	err := h.registries.Delete(ctx, c.R.URL.Query().Get("url"), c.Audit, func(url string) error {
		usedBy, err := h.usersOf(url)
		if len(usedBy) > 0 {
			return fmt.Errorf("%w: the schema registry %s is in use; first change or delete %.500s", rest.ErrConflict, url, strings.Join(usedBy, ", "))
		}
		return err
	})
	if err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}

// usersOf returns the pipelines and sinks that need a registry.
func (h handlers) usersOf(url string) ([]string, error) {
	names := []string{}
	runs, err := h.node.SharedSettings().PipelineRuns() // the run before an edit may still need its schemas
	if err != nil {
		return names, err
	}
	for i := range runs.Definitions {
		if d := &runs.Definitions[i]; slices.Contains(d.Registries(), url) {
			names = append(names, "pipeline "+d.Name)
		}
	}
	sinks, _ := h.node.StoredSinks() // a sink that cannot be decoded does not run
	for name, s := range sinks {
		if s.Definition.Registry == url {
			names = append(names, "sink "+name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}
