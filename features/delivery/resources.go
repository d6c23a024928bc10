package delivery

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/features/delivery/sinkfile"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sinks/definition"
)

// collection returns the stored sinks. Only an admin's list describes them whole. The effects of a change do not,
// because they are printed, and a template may contain a key.
func collection(m *Manager, whole bool) *settings.Collection[*definition.Stored] {
	return &settings.Collection[*definition.Stored]{
		Kind: resource.Sink, Prefix: settings.Sink, Object: "sinks/", Action: "put", NotFound: sinkapi.ErrNoSink,
		Limit: maxSinks, Full: invalidf("the hub already has %d sinks, which is the limit; delete a sink first", maxSinks),
		Decode: func(_ string, value []byte) (*definition.Stored, error) { return definition.DecodeStored(value) },
		Encode: func(s *definition.Stored) ([]byte, error) { return json.Marshal(s) },
		Same:   func(old, next *definition.Stored) bool { return bytes.Equal(old.Sealed, next.Sealed) },
		Describe: func(s *definition.Stored) *resource.Resource {
			d, err := m.open(s)
			if err != nil {
				return &resource.Resource{Ref: resource.Sink.Named(s.Definition.Name), ETag: etagOf(s), Problem: err.Error()}
			}
			if s.SecretGenerated {
				d.Secret = ""
			}
			r := sinkfile.Describe(d, whole)
			r.ETag = etagOf(s)
			return r
		},
	}
}

// etagOf hashes the encrypted definition, which only an edit changes, and which confirms no guess of a secret.
func etagOf(s *definition.Stored) string { return resource.Sum(s.Sealed) }

func (m *Manager) source(configured []definition.Sink) resource.Source {
	source := collection(m, false).Source(m.o.Node.SharedSettings(), users.ReadHub)
	forAll, forAdmins := source.List, collection(m, true).Source(m.o.Node.SharedSettings(), users.Administer).List
	source.List = func(ctx context.Context, u users.User) ([]*resource.Resource, error) {
		if u.May(users.Administer) {
			return forAdmins(ctx, u)
		}
		return forAll(ctx, u)
	}
	for i := range configured {
		source.Configured = append(source.Configured, configured[i].Name)
	}
	return source
}

// completeFromFolder completes a folder's definition, which is the whole sink except for its signing secret.
// No secret is generated, because it could only be shown in the log of a CI job.
func (m *Manager) completeFromFolder(c *change, dryRun bool) {
	lines := func(o definition.Option) string {
		return strings.TrimRight(strings.ReplaceAll(*o.Value.(*string), "\r\n", "\n"), "\n")
	}
	stored := c.current.Options()
	for i, o := range c.Options() {
		if o.Secret && lines(o) == lines(stored[i]) { // a variable does not keep the ends of lines
			*o.Value.(*string) = *stored[i].Value.(*string)
		}
	}
	if c.Webhook != "" && c.Secret == "" {
		c.Secret = c.current.Secret
		if c.current.Webhook == "" {
			c.notef("the posts are not signed; to sign them, add a variable as secret to the sink's file")
		}
	}
	if address, known := m.o.Schemas.Knows(c.Registry); known {
		c.Registry = address
	} else if c.Registry != "" {
		c.changesRegistry = true
		c.notef("the hub stores the schema registry and its credentials, for all sinks and pipelines that use it")
	}
	c.From = c.WithDefaults().From
	if dryRun && c.keepsPosition() && c.From != c.current.From {
		c.restart = true // the real call asks for this once the user has allowed the loss
	}
}
