package pki

import (
	"crypto/x509"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/internal/textfile"
)

// Concerns returns what somebody has to know of the certificate and its CA, as of the
// last Refresh.
func (id *Identity) Concerns() []Concern { return *id.concerns.Load() }

// InUse is a certificate that clients depend on.
type InUse struct {
	Role string // one of the following constants
	*x509.Certificate
}

// The roles of certificates, as metrics name them.
const (
	RoleServer     = "server"
	RoleCA         = "ca"          // issued the server certificate
	RolePreviousCA = "previous_ca" // was renewed, but clients may still have it
	RoleDeviceCA   = "device_ca"
)

// InUse returns the server certificates and their CAs, as of the last Refresh.
func (id *Identity) InUse() []InUse { return *id.inUse.Load() }

// look finds out what InUse and Concerns return, and logs the concerns. mu must be held, but in Open.
func (id *Identity) look() {
	now := id.o.Now()
	var out []Concern
	var inUse []InUse
	add := func(role, name, impact, next string, c *x509.Certificate) {
		inUse = append(inUse, InUse{role, c})
		if ending := Ending(name, impact, next, c, now); ending != nil {
			out = append(out, *ending)
		}
	}
	name, next := "server certificate "+id.o.Cert, "renew the certificate; the node reloads the files within seconds"
	if id.cas != nil {
		name, next = "server certificate "+id.file(kinds[0].serverFile), "the node renews this certificate automatically if it can write to the directory"
	}
	if id.wrong != nil {
		out = append(out, Concern{Name: name, Cause: id.wrong.Error(), Impact: "the current certificate stays in use until " + id.NotAfter().UTC().Format(time.RFC3339), Next: "fix the files; the node reloads them within seconds", Due: true})
	}
	const impact = "clients cannot connect without a valid certificate"
	if id.cas == nil {
		add(RoleServer, name, impact, next, id.current[0].Load().Leaf)
		for _, c := range id.usersCAs() {
			add(RoleCA, "CA "+id.o.CA+" ("+c.Subject.CommonName+")", "clients that trust only this CA cannot connect while it is not valid", "install a new CA on the clients, and give the hub a certificate signed by the new CA", c)
		}
	}
	for i, ca := range id.cas {
		add(RoleServer, "server certificate "+id.file(ca.kind.serverFile), impact, next, id.current[i].Load().Leaf)
	}
	if id.cas != nil {
		first := id.cas[0] // the others are renewed with it
		add(RoleCA, "CA "+id.CAFile(), impact, next, first.cert)
		earlier := first.earlier(id.o.Dir)
		for _, file := range slices.Sorted(maps.Keys(earlier)) {
			add(RolePreviousCA, "previous CA certificate "+file, "clients that trust only this file cannot connect after it expires",
				"install "+id.CAFile()+", which has the same key, on the clients; then delete the previous file", earlier[file])
		}
	}
	id.inUse.Store(&inUse)
	id.concerns.Store(&out)
	id.teller.Tell(out, now)
}

// usersCAs are the certificates of the user's CA file, as far as they can be read.
func (id *Identity) usersCAs() []*x509.Certificate {
	if id.o.CA == "" {
		return nil
	}
	b, err := textfile.Read(id.o.CA)
	if err != nil {
		return nil // told by who needs the file
	}
	certs, _ := textfile.Certificates(b) // the same
	return certs
}
