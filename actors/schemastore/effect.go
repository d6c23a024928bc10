package schemastore

import (
	"context"
	"maps"

	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/persistence/schemas"
)

// A registry consists of keys, so it is no part of a folder. Its apply still says what it changes.
const kind resource.Kind = "schema-registry"

// noteEffect tells the request in ctx how the credentials of a registry change.
func (r *Registries) noteEffect(ctx context.Context, address string, old, next schemas.Credentials) {
	e := resource.RequestOf(ctx).Effect(kind.Named(address))
	e.Old, e.Next = describe(e.Ref, old), describe(e.Ref, next)
	switch {
	case r.view.Get().find(address) == nil:
		e.Result, e.Old = resource.Created, nil
	case old == next:
		e.Result = resource.Unchanged
	default:
		e.Result = resource.Updated
	}
}

func describe(ref resource.Ref, c schemas.Credentials) *resource.Resource {
	secrets := map[string]string{"user": c.User, "password": c.Password, "bearer-token": c.Token, "registry-ca": c.CA}
	maps.DeleteFunc(secrets, func(_, value string) bool { return value == "" })
	shown := map[string]string{}
	for key := range secrets {
		shown[key] = resource.Variable(ref, key)
	}
	return &resource.Resource{Ref: ref, YAML: resource.Encode(shown), Secrets: secrets}
}
