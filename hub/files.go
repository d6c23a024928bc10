package hub

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/ipfilter"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/persistence/files"
	"github.com/gemello/gemello/persistence/files/sharing"
	"github.com/gemello/gemello/persistence/files/store"
)

// openFiles opens what devices upload to.
func (n *nodeServers) openFiles(filters *ipFilters) (*files.Files, error) {
	c := &n.cfg.Files
	// A client with a signature may be a device or a service. The check of an upload URL's binding
	// applies the rules for devices alone.
	devices, services := filters.Accepts(ipfilter.Devices), filters.Accepts(ipfilter.Service)
	bindings := admission.UploadBindings{Node: n.node, Policies: n.policies, Sealer: n.sealer, Accepts: devices, Key: n.Env.HubKey}
	checkBinding := func(ctx context.Context, deviceID, binding string, from netip.Addr) (time.Time, error) {
		created, err := bindings.Check(ctx, deviceID, binding, from)
		// The log's clock has stamped the device's creation, and this machine's stamps the files.
		return created.Add(-n.log.ClockOffset()), err
	}
	o := files.Options{
		Container: c.Container, Hub: n.cfg.Hub, HubKey: n.Env.HubKey, Account: c.Account, AccountKey: c.AccountKey,
		Secret: n.filesSecret, CheckBinding: checkBinding, Network: n.Env.Network,
		HasImages: func() bool { return n.features.hasImages() }, // the features open after the files
		Hostnames: n.cfg.Hostnames, Hosts: c.Hosts, Cluster: n.sharingOptions(),
		Accepts: func(a netip.Addr) bool { return devices(a) || services(a) },
		Store: store.Options{
			Dir: n.cfg.FilesDir(n.Env.Data.Path), MaxFile: int64(c.MaxFile), MaxFolder: int64(c.MaxDevice), MaxTotal: int64(c.MaxTotal), KeepFree: int64(c.KeepFree),
		},
		Pools: n.Env.Pools, Logger: n.Env.Logger, Registerer: n.registry, Now: n.Env.Clock.Now,
	}
	if n.disk.quota != nil && c.Dir == "" {
		o.Store.Free = n.disk.free
	}
	f, err := files.Open(o)
	if err != nil && c.Account != "" {
		return nil, config.Usagef("files.account: %w", err)
	}
	if err != nil {
		return nil, config.Usagef("files.dir: %w; choose another directory with --files.dir", err)
	}
	n.registry.MustRegister(sharingMetric(f.Sharing))
	return f, nil
}

// uploads let devices use the files.
func (n *nodeServers) uploads() *admission.Uploads {
	return &admission.Uploads{
		Files: n.files, Key: n.Env.HubKey, Host: n.filesHost,
		Time: time.Duration(n.cfg.Files.UploadTime), NoticeTTL: time.Duration(n.cfg.Files.NoticeTTL), Now: n.Env.Clock.Now,
	}
}

// filesHost is where a client finds the blob endpoint who came by the host given, which may be
// "": the same name, if it is one of this hub's.
func (n *nodeServers) filesHost(asked string) string {
	host, port := strings.Trim(asked, "[]"), ""
	if h, p, err := net.SplitHostPort(asked); err == nil {
		host, port = h, p
	} else if l := n.Env.Listeners.Named("https"); asked == "" && l != nil {
		port = strconv.Itoa(l.Port)
	}
	if !slices.ContainsFunc(n.cfg.Hostnames, func(name string) bool { return strings.EqualFold(name, host) }) {
		host = n.cfg.Hostnames[0]
	}
	if port != "" && port != "443" {
		return net.JoinHostPort(host, port)
	}
	if strings.Contains(host, ":") {
		return "[" + host + "]"
	}
	return host
}

// filesAdapter shows the files to the admin API.
type filesAdapter struct{ *nodeServers }

var _ api.Files = filesAdapter{}

// noObject is how the API names what is missing or can't be.
func noObject(err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w: %w", device.ErrNoObject, err)
	case errors.Is(err, store.ErrName):
		return fmt.Errorf("%w: %w", device.ErrArgument, err)
	case errors.Is(err, sharing.ErrNotShared):
		return fmt.Errorf("%w: %w", api.ErrConflict, err)
	}
	return err
}

// ListFiles implements api.Files.
func (a filesAdapter) ListFiles(ctx context.Context, prefix, from string, most int) ([]api.File, string, error) {
	list, next, err := a.files.List(ctx, prefix, from, most)
	files := make([]api.File, len(list))
	for i, f := range list {
		files[i] = api.File{Name: f.Name, Size: f.Size, Modified: f.Modified, Written: f.Written, LeaseState: string(f.LeaseState)}
	}
	return files, next, noObject(err)
}

// ReadFile implements api.Files.
func (a filesAdapter) ReadFile(ctx context.Context, name string) (io.ReadCloser, error) {
	f, err := a.files.Read(ctx, name)
	return f, noObject(err)
}

// DeleteFile implements api.Files.
func (a filesAdapter) DeleteFile(ctx context.Context, name string, force bool) error {
	err := a.files.Delete(ctx, name, force)
	if errors.Is(err, files.ErrLeased) {
		return fmt.Errorf("%w: cannot delete %.200q because %w; to delete it anyway, use --force (in the API, force=true)", api.ErrConflict, name, err)
	}
	return noObject(err)
}

// FileURL implements api.Files.
func (a filesAdapter) FileURL(name string, write bool, expires time.Time) (string, error) {
	permissions := "r"
	if write {
		permissions = "rw"
	}
	g, err := a.files.Grant(a.filesHost(""), name, permissions, expires)
	if err != nil {
		return "", noObject(err)
	}
	return g.URL(), nil
}

// FilesConnectionString implements api.Files.
func (a filesAdapter) FilesConnectionString(host string) (string, error) {
	if host == "" {
		host = storageHost(a.filesHost(""), a.cfg.Hostnames)
	}
	return a.files.ConnectionString(host)
}

// storageHost replaces localhost with 127.0.0.1 if the hub has both names. No endpoint on localhost
// suits all storage SDKs: those for Node.js and Python expect the account name in its path, and those
// for .NET and Go mistake that name for the container. They all agree about an IP address.
func storageHost(host string, hostnames []string) string {
	const loopback = "127.0.0.1"
	if name, _, _ := strings.Cut(host, ":"); strings.EqualFold(name, "localhost") && slices.Contains(hostnames, loopback) {
		return loopback + host[len(name):]
	}
	return host
}
