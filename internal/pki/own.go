package pki

import (
	"bytes"
	"crypto/tls"

	"github.com/gemello/gemello/internal/wholefile"
)

// loadOwn takes the leaves on disk that will do, and has the others issued.
func (id *Identity) loadOwn() error {
	if err := id.clearCritical(); err != nil {
		id.o.Logger.Warn("cannot update the CA certificate, so clients that use Mbed TLS cannot connect; make the CA directory writable and restart the node", "dir", id.o.Dir, "err", err)
	}
	if _, err := id.widen(); err != nil {
		return err
	}
	for i, ca := range id.cas {
		pair, err := tls.LoadX509KeyPair(id.file(ca.kind.serverFile), id.file(ca.kind.serverKeyFile))
		if err == nil && ca.issued(pair.Leaf, id.o.Names, id.o.Now()) {
			id.updateChain(ca, &pair)
			id.current[i].Store(&pair)
		} else if err := id.renew(i); err != nil {
			return err
		}
	}
	return nil
}

// updateChain puts the CA's current certificate into a stored chain that has a previous one. The
// leaf and its key stay the same, because clients may have pinned them.
func (id *Identity) updateChain(ca *authority, pair *tls.Certificate) {
	// This package writes chains of two certificates. Any other chain is the user's work.
	if len(pair.Certificate) != 2 || bytes.Equal(pair.Certificate[1], ca.cert.Raw) {
		return
	}
	pair.Certificate[1] = ca.cert.Raw
	file := id.file(ca.kind.serverFile)
	if err := wholefile.Write(file, EncodeCertificates(pair.Leaf, ca.cert), 0o644); err != nil {
		id.o.Logger.Warn("cannot update the CA certificate in the server certificate's file; clients get the current CA certificate anyway", "file", file, "err", err)
	}
}

// widen renews the CAs when the dates of one do not fit the clock.
func (id *Identity) widen() (widened bool, err error) {
	now, old := id.o.Now(), id.cas
	fit := true
	for _, ca := range old {
		fit = fit && ca.fits(now)
	}
	if fit {
		return false, nil
	}
	wider, err := widen(id.o.Dir, old, now)
	if err != nil {
		return false, err
	}
	id.cas = wider
	id.o.Logger.Warn("renewed the CA certificate with the same key and name; clients that trust the previous certificate keep working until it expires",
		"ca", id.CAFile(), "until", wider[0].cert.NotAfter.UTC(), "earlier", old[0].earlierFile(id.o.Dir), "earlier_until", old[0].cert.NotAfter.UTC())
	return true, nil
}

// renew issues, stores and shows a new leaf of the CA with the number i.
func (id *Identity) renew(i int) error {
	ca := id.cas[i]
	leaf, key, err := ca.issue(id.o.Names, id.o.Now())
	if err != nil {
		return err
	}
	keyPEM, err := encodeKey(key)
	if err != nil {
		return err
	}
	// A crash between the two leaves a pair that doesn't match: loadOwn then
	// has a new one issued.
	if err := wholefile.Write(id.file(ca.kind.serverKeyFile), keyPEM, 0o600); err != nil {
		return err
	}
	if err := wholefile.Write(id.file(ca.kind.serverFile), EncodeCertificates(leaf, ca.cert), 0o644); err != nil {
		return err
	}
	id.current[i].Store(&tls.Certificate{Certificate: [][]byte{leaf.Raw, ca.cert.Raw}, PrivateKey: key, Leaf: leaf})
	id.o.Logger.Info("server certificate issued", "key", ca.kind.name, "names", id.o.Names, "until", leaf.NotAfter.UTC())
	return nil
}

// refreshOwn renews what has to be.
func (id *Identity) refreshOwn() (changed bool, err error) {
	widened, err := id.widen()
	if err != nil {
		return false, err
	}
	for i, ca := range id.cas {
		if !widened && ca.issued(id.current[i].Load().Leaf, id.o.Names, id.o.Now()) {
			continue
		}
		if err := id.renew(i); err != nil {
			return true, err
		}
		changed = true
	}
	return changed, nil
}
