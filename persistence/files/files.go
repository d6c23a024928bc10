package files

import (
	"context"
	"crypto/hmac"
	"crypto/sha512"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/persistence/files/account"
	"github.com/gemello/gemello/persistence/files/rest"
	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/sharing"
	"github.com/gemello/gemello/persistence/files/store"
)

// Options configure Files. Container and HubKey are required, and one of Store.Dir and Account.
type Options struct {
	Container string // of what devices upload; made in an own endpoint
	Store     store.Options
	// Hub is the hub's name, of which that of the own account is made, and HubKey the key of
	// which its first key is.
	Hub    string
	HubKey []byte
	// Secret returns the own account's key, or nil while it has its first one. It is called for
	// every use of the key. A nil Secret means that the key is never rotated.
	Secret func() ([]byte, error)
	// CheckBinding checks the URLs of [Files.GrantUpload] in the own endpoint.
	CheckBinding rest.CheckBinding
	// HasImages reports whether the hub has update images. While it has, clients cannot change
	// [ImageContainer]. If HasImages is nil, the hub has none.
	HasImages func() bool
	// Account is the address of an account elsewhere, such as https://NAME.blob.core.windows.net;
	// "" for the own endpoint. AccountKey is its key in base64.
	Account, AccountKey string
	// Cluster describes the other nodes. Open fills in the store, the logger and the clock. If
	// Cluster.Peers is nil, the node is alone.
	Cluster sharing.Options
	// Hostnames are those of this hub, and Hosts others where [Containers] may read and write.
	Hostnames, Hosts []string
	Accepts          func(netip.Addr) bool // nil: all addresses may come
	Pools            *share.Registry       // lists the shared limits; may be nil
	Logger           *slog.Logger          // nil discards
	Registerer       prometheus.Registerer // nil registers nothing
	Now              func() time.Time      // nil is time.Now
	// Network leads to the blob account; nil is the machine's.
	Network sockets.Network
}

// ErrLeased means that a file cannot be replaced or deleted because a client holds its lease.
var ErrLeased = errors.New("a client holds a lease on the file")

// Files are the files of a hub.
type Files struct {
	o       Options
	key     sas.Key // the first one; see currentKey
	client  *http.Client
	own     *store.Store
	handler *rest.Handler      // nil: the files are elsewhere
	remote  *account.Container // nil: they are here
	sharing *sharing.Watch     // nil: the node is alone, or the files are elsewhere
}

// Open opens the own endpoint, or an account elsewhere.
func Open(o Options) (*Files, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if err := store.CheckContainer(o.Container); err != nil {
		return nil, err
	}
	f := &Files{o: o, client: account.NewClient(o.Network)}
	if o.Account != "" {
		return f, f.openAccount()
	}
	h := hmac.New(sha512.New, o.HubKey)
	h.Write([]byte("gemello files account key"))
	var err error
	if f.key, err = sas.NewKey(accountName(o.Hub), h.Sum(nil)); err != nil {
		return nil, err
	}
	o.Store.Logger, o.Store.Now, o.Store.Folders = o.Logger, o.Now, o.Container
	if f.own, err = store.Open(o.Store); err != nil {
		return nil, err
	}
	if err := f.own.Create(o.Container); err != nil && !errors.Is(err, store.ErrContainerExists) {
		f.own.Close()
		return nil, err
	}
	if o.Cluster.Peers != nil {
		o.Cluster.Store, o.Cluster.Logger, o.Cluster.Now = f.own, o.Logger, o.Now
		f.sharing = sharing.New(o.Cluster)
	}
	f.handler = rest.New(rest.Options{
		Store: f.own, Key: f.currentKey, CheckBinding: o.CheckBinding, CheckWrite: f.CheckWrite, Hostnames: o.Hostnames, ReadOnly: f.isReserved,
		Accepts: o.Accepts, Pools: o.Pools, Logger: o.Logger, Registerer: o.Registerer, Now: o.Now,
	})
	return f, nil
}

// currentKey returns the key that signs and verifies now. After an error it never falls back on the
// first key, which may have been exposed.
func (f *Files) currentKey() (sas.Key, error) {
	if f.remote != nil || f.o.Secret == nil {
		return f.key, nil
	}
	secret, err := f.o.Secret()
	if err != nil {
		return sas.Key{}, fmt.Errorf("the key of the hub's file storage is unusable (%w); if hub.key is correct, create a new storage key with 'gemello file rotate-key'", err)
	}
	if secret == nil {
		return f.key, nil
	}
	return sas.NewKey(f.key.Account, secret)
}

// accountName makes one of a hub's name that every tool takes: 3 to 24 lower-case letters and
// digits.
func accountName(hub string) string {
	name := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return -1
	}, hub)
	if len(name) < 3 {
		name = "gemello" + name
	}
	return name[:min(len(name), 24)]
}

// ParseAccount reads the address of an account. Its name is the first label of the host, or with
// an address or localhost the path, as with Azurite.
func ParseAccount(text string) (u *url.URL, name string, err error) {
	u, err = url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil || u.Scheme != "https" || u.Host == "" || u.RawQuery != "" || u.User != nil {
		return nil, "", fmt.Errorf("%.80q is not an HTTPS storage account URL such as https://NAME.blob.core.windows.net; devices can upload only over HTTPS", text)
	}
	if name = strings.TrimPrefix(u.Path, "/"); name == "" {
		name, _, _ = strings.Cut(u.Hostname(), ".")
	}
	if strings.Contains(name, "/") {
		return nil, "", fmt.Errorf("the path of the storage account URL %.80q must contain nothing but the account name", text)
	}
	return u, name, nil
}

func (f *Files) openAccount() error {
	u, name, err := ParseAccount(f.o.Account)
	if err != nil {
		return err
	}
	if f.key, err = sas.ParseKey(name, f.o.AccountKey); err != nil {
		return err
	}
	u.Path += "/" + f.o.Container
	f.remote = &account.Container{URL: u, Key: &f.key, Client: f.client, Now: f.o.Now}
	return nil
}

// checkNotLeased is the [store.Check] for writes that carry no lease ID.
func (f *Files) checkNotLeased(is *store.Properties) error {
	if is != nil && is.Lease.State(f.o.Now()).Locked() {
		return ErrLeased
	}
	return nil
}

// Close ends the own endpoint when no request is under way any more.
func (f *Files) Close() error {
	f.client.CloseIdleConnections()
	if f.own == nil {
		return nil
	}
	return f.own.Close()
}

// Run cleans the own endpoint up and checks that the cluster shares it, until ctx ends. In an
// account elsewhere it makes the container.
func (f *Files) Run(ctx context.Context) {
	if f.own != nil {
		var watching sync.WaitGroup
		if f.sharing != nil {
			watching.Go(func() { f.sharing.Run(ctx) })
		}
		f.own.Run(ctx)
		watching.Wait()
		return
	}
	for {
		err := f.remote.Create(ctx)
		if err == nil || !pause.For(ctx, time.Minute) {
			break
		}
		f.o.Logger.Warn("cannot create the container for device uploads; retrying in a minute", "err", err)
	}
	<-ctx.Done()
}

// Handles reports whether a request is for the own endpoint; of nil, none is.
func (f *Files) Handles(r *http.Request) bool { return f != nil && f.handler != nil && rest.Handles(r) }

// ServeHTTP answers a request that Handles knows.
func (f *Files) ServeHTTP(w http.ResponseWriter, r *http.Request) { f.handler.ServeHTTP(w, r) }

// ConnectionString is what storage tools take. Host is as for Locate.
func (f *Files) ConnectionString(host string) (string, error) {
	key, err := f.currentKey()
	if err != nil {
		return "", err
	}
	endpoint := "https://" + host + "/"
	if f.remote != nil {
		endpoint = strings.TrimSuffix(f.remote.URL.String(), f.o.Container)
	} else if name := hostOnly(host); name == "localhost" || net.ParseIP(name) != nil {
		endpoint += f.key.Account // where SDKs look for the account's name then
	}
	return "DefaultEndpointsProtocol=https;AccountName=" + f.key.Account + ";AccountKey=" + key.Secret() + ";BlobEndpoint=" + endpoint, nil
}

func hostOnly(host string) string {
	if h, _, err := net.SplitHostPort(host); err == nil {
		return h
	}
	return strings.Trim(host, "[]")
}
