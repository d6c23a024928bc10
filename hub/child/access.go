package child

import (
	"context"
	"crypto/tls"
	"fmt"
	"strings"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/textfile"
)

// adminConnections is how many calls of the admin API can run at a time on reused connections.
const adminConnections = 64

// Access holds what operators and devices need to reach one process of a node.
type Access struct {
	Info  *datadir.RunInfo
	Token string // of the admin
	Admin *client.Client
	TLS   *tls.Config // trusts the node's CA, and expects the node's first host name
}

// Connect waits like AwaitNode, and then reads the node's admin token and CA. The caller closes
// the admin client.
func (p *Process) Connect(ctx context.Context, data string) (*Access, error) {
	info, err := p.AwaitNode(ctx, data)
	if err != nil {
		return nil, err
	}
	if info.Admin == "" || len(info.Hostnames) == 0 {
		return nil, fmt.Errorf("the process '%s' needs a host name and the listener admin, but has %v and %v", p.name, info.Hostnames, info.Listen)
	}
	token, err := textfile.Secret(info.TokenFile)
	if err != nil {
		return nil, err
	}
	roots, err := textfile.LoadPool(info.CA)
	if err != nil {
		return nil, err
	}
	a := &Access{Info: info, Token: strings.TrimSpace(token), TLS: &tls.Config{RootCAs: roots, ServerName: info.Hostnames[0], MinVersion: tls.VersionTLS12}}
	if a.Admin, err = client.New(client.Options{URL: info.Admin, Token: a.Token, PID: p.PID(), Connections: adminConnections}); err != nil {
		return nil, err
	}
	return a, nil
}

// Address returns the first address of a listener, or "" if the listener is off.
func (a *Access) Address(listener string) string {
	if all := a.Info.Listen[listener]; len(all) > 0 {
		return all[0]
	}
	return ""
}
