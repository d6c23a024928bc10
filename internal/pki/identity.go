package pki

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/textfile"
)

// Options say where the server certificate comes from.
type Options struct {
	// Dir is where the hub's own CA lives; made with mode 0700. It is not used
	// when Cert is set.
	Dir string
	// Names are host names and IP addresses, at least one.
	Names []string
	// Cert and Key are PEM files of the user's; both empty: the hub's own CA.
	// CA is the PEM file of what signed them; empty: publicly trusted.
	Cert, Key, CA string
	// LegacySuites admits clients that offer nothing newer than ECDHE-RSA with AES-CBC
	// and SHA-256.
	LegacySuites bool
	// Now is the clock; nil: time.Now.
	Now func() time.Time
	// Logger receives renewals, replacements and clients that no certificate or suite
	// is for; nil: discarded.
	Logger *slog.Logger
}

// Identity is the server certificate in use: the user's, or one of the hub's own for each
// of kinds. Its methods may be called from any goroutine.
type Identity struct {
	o       Options
	current []atomic.Pointer[tls.Certificate] // in the order in which clients are shown them
	legacy  atomic.Uint64                     // handshakes with legacySuite

	mu      sync.Mutex   // one Refresh at a time; guards what follows; held during file reads
	cas     []*authority // of current; nil: the user's certificate
	stamp   [2]fileStamp
	refused error // why the user's files of that stamp were not taken
	wrong   error // why the last Refresh changed nothing that it should have

	teller   Teller
	concerns atomic.Pointer[[]Concern]
	inUse    atomic.Pointer[[]InUse]
}

// fileStamp tells a changed file from the one that was read.
type fileStamp struct {
	modified time.Time
	size     int64
}

// Open loads the certificate, or makes it. Errors are one line and name the
// file.
func Open(o Options) (*Identity, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if len(o.Names) == 0 {
		return nil, errors.New("cannot create a server certificate without a host name")
	}
	id := &Identity{o: o, teller: Teller{Logger: o.Logger}}
	if o.Cert != "" {
		id.current = make([]atomic.Pointer[tls.Certificate], 1)
		if err := id.loadUsers(); err != nil {
			return nil, err
		}
		id.look()
		return id, nil
	}
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("cannot create the directory for the server certificate: %w", err)
	}
	cas, replaced, err := openAuthorities(o.Dir, o.Names, o.Now())
	if errors.Is(err, errAlone) {
		o.Logger.Warn("cannot add a CA; make the CA directory writable and restart the node", "dir", o.Dir, "err", err)
	} else if err != nil {
		return nil, err
	}
	id.cas, id.current = cas, make([]atomic.Pointer[tls.Certificate], len(cas))
	if replaced != "" {
		o.Logger.Warn("created a new CA; clients must trust it instead of the old CA",
			"ca", id.CAFile(), "old", replaced, "names", o.Names)
	}
	if err := id.loadOwn(); err != nil {
		return nil, err
	}
	id.look()
	return id, nil
}

// loadUsers reads the user's certificate; the one in use stays on an error.
func (id *Identity) loadUsers() error {
	stamp, err := id.stampFiles()
	if err != nil {
		return err
	}
	id.stamp = stamp // also when it turns out bad: the same error isn't told twice
	pair, err := textfile.LoadKeyPair(id.o.Cert, id.o.Key)
	if err != nil {
		return fmt.Errorf("cannot load the server certificate %s with the key %s: %w", id.o.Cert, id.o.Key, err)
	}
	if now := id.o.Now(); now.After(pair.Leaf.NotAfter) {
		return fmt.Errorf("the server certificate %s expired on %s", id.o.Cert, pair.Leaf.NotAfter.UTC().Format(time.RFC3339))
	}
	for _, n := range id.o.Names {
		if pair.Leaf.VerifyHostname(n) != nil {
			id.o.Logger.Warn("the server certificate is not valid for one of the hub's host names; clients that connect by that name will reject the certificate", "cert", id.o.Cert, "name", n)
		}
	}
	id.current[0].Store(&pair)
	return nil
}

func (id *Identity) stampFiles() (stamp [2]fileStamp, err error) {
	for i, name := range []string{id.o.Cert, id.o.Key} {
		st, err := os.Stat(name)
		if err != nil {
			return stamp, fmt.Errorf("cannot access the server certificate or its key: %w", err)
		}
		stamp[i] = fileStamp{st.ModTime(), st.Size()}
	}
	return stamp, nil
}

// Refresh renews the hub's own leaf when two thirds of its life are over or the clock
// was set to before it, and the CA likewise; or it reloads the user's files when they
// have changed. Connections that are open stay; new ones see the new certificate.
func (id *Identity) Refresh() (changed bool, err error) {
	id.mu.Lock()
	defer id.mu.Unlock()
	defer id.look()
	if id.cas != nil {
		changed, err = id.refreshOwn()
		id.wrong = err
		return changed, err
	}
	stamp, err := id.stampFiles()
	if err == nil && stamp == id.stamp {
		id.wrong = id.refused
		return false, nil
	}
	if err == nil {
		err = id.loadUsers()
		id.refused = err
	}
	if id.wrong = err; err != nil {
		return false, err
	}
	id.o.Logger.Info("server certificate reloaded", "cert", id.o.Cert, "until", id.NotAfter().UTC())
	return true, nil
}

// Watch calls Refresh at each tick until ctx ends. Errors are logged: the
// certificate in use stays.
func (id *Identity) Watch(ctx context.Context, ticks <-chan time.Time) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticks:
			if _, err := id.Refresh(); err != nil {
				id.o.Logger.Error("cannot renew the server certificate; the current certificate stays in use", "error", err, "until", id.NotAfter().UTC())
			}
		}
	}
}

// NotAfter is when the certificate in use expires.
func (id *Identity) NotAfter() time.Time { return id.current[0].Load().Leaf.NotAfter }

// CAFile is the PEM file that clients must trust; "" when the certificate is
// publicly trusted.
func (id *Identity) CAFile() string {
	if id.o.Cert != "" {
		return id.o.CA
	}
	return id.file(caFile)
}

// CACertificates reads the certificates in CAFile, without any keys that the file also contains.
// It returns none if there is no CA file.
func (id *Identity) CACertificates() ([]*x509.Certificate, error) {
	name := id.CAFile()
	if name == "" {
		return nil, nil
	}
	return readCAFile(name)
}

func readCAFile(name string) ([]*x509.Certificate, error) {
	b, err := textfile.Read(name)
	if err != nil {
		return nil, fmt.Errorf("cannot read the CA file: %w", err)
	}
	certs, err := textfile.Certificates(b)
	if err != nil {
		return nil, fmt.Errorf("cannot read the CA file %s: %w", name, err)
	}
	return certs, nil
}

func (id *Identity) file(name string) string { return filepath.Join(id.o.Dir, name) }

// Pool returns what a client of the certificate in use must trust; nil means
// the system's roots.
func (id *Identity) Pool() (*x509.CertPool, error) {
	name := id.CAFile()
	if name == "" {
		return nil, nil
	}
	pool, err := textfile.LoadPool(name)
	if err != nil {
		return nil, fmt.Errorf("cannot read the CA certificate: %w", err)
	}
	return pool, nil
}
