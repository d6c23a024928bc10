package hub

import (
	"context"
	"net/http"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp"
	"github.com/gemello/gemello/ingest/https"
)

// Extension turns a node into an edge gateway. Package hub does not import package edge, so the
// gateway passes its parts in. The zero value is an ordinary hub.
type Extension struct {
	// Audiences are host names that devices may sign tokens for, in addition to the node's own.
	Audiences []string
	// CertificateTime, if set, corrects the time for which the certificates in a directory are issued.
	CertificateTime func(now time.Time, dir string) time.Time
	// Cores, if set, changes the options of the actors before they start.
	Cores func(*actors.Options)
	// Open is called after the features have opened and before a port is served. The role is that of
	// a hub, and Open replaces what differs. It must start no goroutine; that is what Role.Run is for.
	Open func(ctx context.Context, parts *Parts, role *Role) error
}

// Role is what a node does with the requests that reach its ports.
type Role struct {
	Devices   ingest.Hub                                      // admits MQTT and AMQP sessions
	Requests  https.Hub                                       // admits the HTTPS requests of devices
	Verify    func(context.Context, ingest.Credentials) error // checks a token that arrives over AMQP
	Registrar ingest.Registrar                                // nil: no device can register
	Files     bool                                            // the blob endpoint for file uploads is served

	// The following are nil for a hub.
	AMQP    func(*amqp.Options)             // changes the options of the AMQP server
	Service func(*api.Service) http.Handler // replaces the service API
	Admin   func(*api.AdminOptions)         // changes the options of the admin API
	Run     func(context.Context) error     // runs until the node stops; an error stops the node
}

// openRole returns the role of a hub, as changed by the node's extension.
func (n *nodeServers) openRole(ctx context.Context, parts *Parts) (*Role, error) {
	access := parts.Access
	access.IssueCertificates(parts.Issuer)
	requests := admission.Requests{Hub: access, Uploads: n.uploads()}
	role := &Role{Devices: access, Requests: requests, Verify: requests.Verify, Registrar: n.features.registrar(), Files: true}
	if n.Env.Devices != nil {
		role.Devices = n.Env.Devices(access)
	}
	if !n.Env.IsGateway() {
		return role, nil
	}
	return role, n.Env.Extension.Open(ctx, parts, role)
}
