package schemastore

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/schemas"
	"github.com/gemello/gemello/sql/pipeline"
)

const maxRegistries = 32

// Network applies the node's rules for private addresses.
type Network interface {
	// CheckURL returns why the node must not connect to a URL, or nil.
	CheckURL(url string) error
	// Transport returns a transport that connects only to the addresses that the rules allow.
	Transport(*tls.Config) http.RoundTripper
}

// Options configure Registries.
type Options struct {
	Settings *settings.Settings
	Log      *eventlog.Log
	// Without Sealer and Network, no registry can be used.
	Sealer  *credential.Sealer
	Network Network
	Now     func() time.Time
	// Pause waits, and reports whether ctx is still alive; nil: pause.For.
	Pause      func(ctx context.Context, d time.Duration) bool
	Registerer prometheus.Registerer // nil: metrics are kept but not exposed
}

// Registries is a node's view of the hub's schema registries. It is safe for concurrent use.
type Registries struct {
	o        Options
	ctx      context.Context // ends the work in the background
	working  sync.WaitGroup
	view     *settings.View[*catalog]
	requests *prometheus.CounterVec

	mu      sync.Mutex        // guards the following
	clients map[string]client // by URL
	paces   map[paceKey]*pace
	closed  bool
}

// client is the client for one version of a registry's credentials.
type client struct {
	*schemas.Client
	sealed string
}

// New returns the registries. Their work in the background ends with ctx.
func New(ctx context.Context, o Options) *Registries {
	r := &Registries{o: o.ensureDefaults(), ctx: ctx, view: settings.NewView(o.Settings, keyPrefix, catalogOf), clients: map[string]client{}, paces: map[paceKey]*pace{}}
	r.registerMetrics()
	return r
}

// Close waits for the work in the background, whose context must have ended.
func (r *Registries) Close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.working.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.clients {
		c.Close()
	}
}

// Registry describes a stored registry, without its secrets.
type Registry struct {
	URL            string `json:"url"`
	Authentication string `json:"authentication"` // none, basic or bearer
	OwnCA          bool   `json:"ownCa"`
	Schemas        int    `json:"schemas"` // that the hub has stored
}

// List returns the registries in the order of their URLs.
func (r *Registries) List() []Registry {
	list := []Registry{}
	for _, stored := range r.view.Get().registries {
		list = append(list, Registry{stored.URL, stored.Authentication, stored.OwnCA, len(stored.schemas)})
	}
	slices.SortFunc(list, func(a, b Registry) int { return strings.Compare(a.URL, b.URL) })
	return list
}

func invalidf(format string, args ...any) error {
	return fmt.Errorf("%w%.0w", fmt.Errorf(format, args...), device.ErrArgument)
}

// Stored returns the form of a URL by which the hub knows a registry. The error wraps device.ErrArgument
// if no admin has introduced that registry, or if the URL has credentials.
func (r *Registries) Stored(ctx context.Context, url string) (string, error) {
	address, credentials, wrong := pipeline.ParseRegistry(url)
	if wrong != nil {
		return "", invalidf("%v", wrong)
	}
	if r.view.Get().find(address) == nil {
		if err := r.o.Settings.CatchUpShared(ctx); err != nil {
			return "", err
		}
	}
	switch {
	case r.view.Get().find(address) == nil:
		return "", invalidf(`the hub does not know the schema registry %s; an admin can add the registry with "gemello schema-registry apply"`, address)
	case credentials != nil:
		return "", invalidf(`leave the credentials out of the URL of the schema registry %s; an admin can set them with "gemello schema-registry apply"`, address)
	}
	return address, nil
}

// Introduce stores a registry that an admin has named, and returns its URL without credentials. A user
// name and password in the URL replace the stored ones. Introduce does not contact the registry.
func (r *Registries) Introduce(ctx context.Context, url string, by device.Audit) (string, error) {
	address, user, wrong := pipeline.ParseRegistry(url)
	if wrong != nil {
		return "", invalidf("%v", wrong)
	}
	if user == nil && r.view.Get().find(address) != nil {
		return address, nil
	}
	return address, r.store(ctx, address, by, func(c *schemas.Credentials) {
		if user != nil {
			c.User, c.Token = user.Username(), ""
			c.Password, _ = user.Password()
		}
	})
}

// Apply stores a registry with exactly these credentials, after the registry has accepted them.
func (r *Registries) Apply(ctx context.Context, url string, c schemas.Credentials, by device.Audit) (Registry, error) {
	address, user, wrong := pipeline.ParseRegistry(url)
	switch {
	case wrong != nil:
		return Registry{}, invalidf("%v", wrong)
	case user != nil && c.User == "":
		c.User = user.Username()
		password, _ := user.Password()
		c.Password = cmp.Or(c.Password, password)
	}
	if c.Token != "" && c.User != "" || c.Password != "" && c.User == "" {
		return Registry{}, invalidf("a schema registry needs either a user with a password, or a token")
	}
	client, err := r.newClient(address, c)
	if err != nil {
		return Registry{}, invalidf("%v", err)
	}
	defer client.Close()
	if err := client.Check(ctx); err != nil {
		return Registry{}, invalidf("the schema registry was not saved, because it failed the check: %v", err)
	}
	err = r.store(ctx, address, by, func(stored *schemas.Credentials) {
		r.noteEffect(ctx, address, *stored, c)
		*stored = c
	})
	if err != nil || resource.RequestOf(ctx).DryRun {
		return Registry{}, err
	}
	list := r.List()
	if i := slices.IndexFunc(list, func(one Registry) bool { return one.URL == address }); i >= 0 {
		return list[i], nil
	}
	return Registry{}, fmt.Errorf("%w: the schema registry %s was deleted at the same time", device.ErrNoObject, address)
}

// store adds a registry, or changes its credentials.
func (r *Registries) store(ctx context.Context, address string, by device.Audit, change func(*schemas.Credentials)) error {
	if err := r.checkURL(address); err != nil {
		return invalidf("%v", err)
	}
	return r.o.Settings.Transact(ctx, func(map[string][]byte) ([]settings.Entry, error) {
		all, action := r.view.Get(), "create"
		var before schemas.Credentials
		stored := all.find(address)
		if stored != nil {
			before, _ = r.open(stored) // credentials that cannot be opened are replaced
			action = "change"
		} else if len(all.registries) >= maxRegistries {
			return nil, invalidf(`the hub has %d schema registries, which is the limit; remove one with "gemello schema-registry delete"`, maxRegistries)
		}
		c := before
		if change(&c); stored != nil && c == before && c != (schemas.Credentials{}) {
			return nil, nil
		}
		e, err := r.entryOf(address, c)
		e.Audit = &device.SettingChange{Setting: e.Key, Action: action, Object: "schema-registries/" + address, Audit: by}
		return []settings.Entry{e}, err
	})
}

func (r *Registries) entryOf(address string, c schemas.Credentials) (e settings.Entry, err error) {
	e.Key = registryKey(address)
	stored := storedRegistry{Version: 1, URL: address, Authentication: "none", OwnCA: c.CA != ""}
	if c.Token != "" {
		stored.Authentication = "bearer"
	} else if c.User != "" {
		stored.Authentication = "basic"
	}
	secret, err := json.Marshal(c)
	if err == nil {
		stored.Sealed, err = r.o.Sealer.Seal(secret, keyPrefix+address)
	}
	if err == nil {
		e.Value, err = json.Marshal(stored)
	}
	return e, err
}

func (r *Registries) open(stored *registry) (c schemas.Credentials, err error) {
	secret, err := r.o.Sealer.Open(stored.Sealed, keyPrefix+stored.URL)
	if err == nil {
		err = json.Unmarshal(secret, &c)
	}
	if err != nil {
		return c, fmt.Errorf(`cannot decrypt the credentials of the schema registry %s; set them again with "gemello schema-registry apply"`, stored.URL)
	}
	return c, nil
}

// Delete removes a registry with its stored schemas. inUse returns an error if something still needs the
// registry with the given URL.
func (r *Registries) Delete(ctx context.Context, url string, by device.Audit, inUse func(address string) error) error {
	address, _, wrong := pipeline.ParseRegistry(url)
	if wrong != nil {
		return invalidf("%v", wrong)
	}
	key := registryKey(address)
	return r.o.Settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, _ error) {
		if values[key] == nil {
			return nil, fmt.Errorf("the hub does not know the schema registry %s%.0w", address, device.ErrNoObject)
		}
		for _, other := range slices.Sorted(maps.Keys(values)) {
			if strings.HasPrefix(other, key+"/") {
				entries = append(entries, settings.Entry{Key: other})
			}
		}
		audit := &device.SettingChange{Setting: key, Action: "delete", Object: "schema-registries/" + address, Audit: by}
		return append(entries, settings.Entry{Key: key, Audit: audit}), inUse(address)
	})
}

// Register is [schemas.Client.Register] for a stored registry.
func (r *Registries) Register(ctx context.Context, url, subject, avroSchema string) (int, error) {
	c, err := r.clientOf(url)
	if err != nil {
		return 0, err
	}
	id, err := c.Register(ctx, subject, avroSchema)
	r.count(err)
	return id, err
}

func registryKey(address string) string {
	sum := sha256.Sum256([]byte(address))
	return fmt.Sprintf("%s%x", keyPrefix, sum[:8])
}

func unknownRegistry(address string) error {
	return fmt.Errorf(`the hub does not know the schema registry %s; add the registry with "gemello schema-registry apply"`, address)
}

// clientOf returns the client of a stored registry.
func (r *Registries) clientOf(address string) (*schemas.Client, error) {
	stored := r.view.Get().find(address)
	if stored == nil || r.o.Sealer == nil {
		return nil, unknownRegistry(address)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	old, known := r.clients[address]
	if known && old.sealed == string(stored.Sealed) {
		return old.Client, nil
	} else if known {
		old.Close()
	}
	credentials, err := r.open(stored)
	if err != nil {
		return nil, err
	}
	c, err := r.newClient(address, credentials)
	if err == nil {
		r.clients[address] = client{c, string(stored.Sealed)}
	}
	return c, err
}

// checkURL is also called before each new client, because this node's rules may be stricter than those
// of the node that has stored the registry.
func (r *Registries) checkURL(address string) error {
	if r.o.Network == nil || r.o.Sealer == nil {
		return errors.New("this node cannot use a schema registry")
	}
	if err := r.o.Network.CheckURL(address); err != nil {
		return fmt.Errorf("cannot use the schema registry %s: its %w", address, err)
	}
	return nil
}

func (r *Registries) newClient(address string, c schemas.Credentials) (*schemas.Client, error) {
	if err := r.checkURL(address); err != nil {
		return nil, err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.CA != "" {
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM([]byte(c.CA)) {
			return nil, errors.New("the CA of the schema registry has no certificate in PEM format")
		}
	}
	return schemas.NewClient(address, c, r.o.Network.Transport(config)), nil
}
