package files

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/store"
)

// Grant is where a client may do something with a file. Its address is
// https://Host/Container/Blob and Query.
type Grant struct{ Host, Container, Blob, Query string }

// URL puts the parts together.
func (g Grant) URL() string { return g.URI() + g.Query }

// URI is the address without the signature.
func (g Grant) URI() string {
	return "https://" + g.Host + "/" + g.Container + "/" + (&url.URL{Path: g.Blob}).EscapedPath()
}

// Locate returns where a file is, without a signature. Host is this hub's as the client knows it,
// with a port unless that is 443.
func (f *Files) Locate(host, blob string) Grant {
	if f.remote != nil {
		host = f.remote.URL.Host + strings.TrimSuffix(f.remote.URL.Path, "/"+f.o.Container)
	}
	return Grant{Host: host, Container: f.o.Container, Blob: blob}
}

// Grant signs for a file. Host is as for Locate, and permissions are Azure's letters.
func (f *Files) Grant(host, blob, permissions string, expires time.Time) (Grant, error) {
	if strings.Contains(permissions, "w") {
		if err := f.CheckWrite(); err != nil {
			return Grant{}, err
		}
	}
	return f.sign(host, sas.Grant{Blob: blob, Permissions: permissions, Expires: expires})
}

// GrantUpload signs for a file that a device wants to upload. The own endpoint passes binding to
// Options.CheckBinding with every request. An account elsewhere can't, and goes by the expiry alone.
func (f *Files) GrantUpload(host, blob, binding string, expires time.Time) (Grant, error) {
	if err := f.CheckName(blob); err != nil {
		return Grant{}, err
	}
	if err := f.CheckWrite(); err != nil {
		return Grant{}, err
	}
	if f.remote != nil {
		binding = ""
	}
	return f.sign(host, sas.Grant{Blob: blob, Permissions: "rw", Expires: expires, Binding: binding})
}

func (f *Files) sign(host string, g sas.Grant) (Grant, error) {
	// Without a name the signature would be for the whole container. A line feed would end the
	// name's line in the signed text, and an account elsewhere accepts whatever fits that text.
	if g.Blob == "" || strings.Contains(g.Blob, "\n") {
		return Grant{}, fmt.Errorf("%w: cannot sign the blob name %.200q because it is empty or contains a line feed", store.ErrName, g.Blob)
	}
	key, err := f.currentKey()
	if err != nil {
		return Grant{}, err
	}
	g.Container = f.o.Container
	at := f.Locate(host, g.Blob)
	at.Query = key.Query(g)
	return at, nil
}
