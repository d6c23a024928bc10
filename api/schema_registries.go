package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
)

// SchemaRegistries are the schema registries that admins have introduced.
type SchemaRegistries interface {
	// Stored returns the form of a URL by which the hub knows a registry, or an error that wraps device.ErrArgument.
	Stored(ctx context.Context, url string) (string, error)
	// Introduce is like Stored, but first stores the registry and the credentials in its URL.
	Introduce(ctx context.Context, url string, by device.Audit) (string, error)
	// Schemas returns the schemas of a stored registry, or nil if the URL is empty.
	Schemas(ctx context.Context, url string) payload.Schemas
}

// NameRegistry returns the stored form of a registry's URL from a request. Only an admin can name a new
// registry, because the node connects to that URL, and never with GET, which any link can cause.
func (a *Admin) NameRegistry(ctx context.Context, c *rest.Call, url string) (string, error) {
	switch admin := c.User.May(users.Administer); {
	case url == "":
		return "", nil
	case a.o.Schemas == nil:
		return "", fmt.Errorf("%w: this node cannot use a schema registry", device.ErrArgument)
	case admin && c.R.Method != http.MethodGet:
		return a.o.Schemas.Introduce(ctx, url, c.Audit)
	default:
		stored, err := a.o.Schemas.Stored(ctx, url)
		if !admin && errors.Is(err, device.ErrArgument) {
			err = fmt.Errorf("%w: %s", rest.ErrForbidden, err.Error())
		}
		return stored, err
	}
}

// Schemas returns the schemas of a registry that NameRegistry has returned, or nil without a registry.
func (a *Admin) Schemas(ctx context.Context, url string) payload.Schemas {
	if url == "" {
		return nil
	}
	return a.o.Schemas.Schemas(ctx, url)
}

// RefuseRegistry returns an error if a request wants to read the messages of devices with a registry.
func (a *Admin) RefuseRegistry(url string, sources ...string) error {
	for _, source := range sources {
		if url != "" && (strings.EqualFold(source, sql.DevicesSource) || source == a.deviceLog()) {
			return fmt.Errorf("%w: the messages of devices cannot use a schema registry; use schema or proto", device.ErrArgument)
		}
	}
	return nil
}
