package pki

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// Issued is a server certificate for another program.
type Issued struct {
	Chain, Key []byte // PEM; the chain begins with the server's certificate, and the key is PKCS #8
	NotAfter   time.Time
}

// Issuer is a CA for the servers of a gateway's modules. It is separate from the node's CA, which can
// sign only the node's names, and which devices trust. Its methods may be called concurrently.
type Issuer struct {
	Dir string // holds the CA, which is created on first use
	Now func() time.Time

	mu sync.Mutex // held while the files are read or written
}

// CA returns the certificate that clients must trust, as PEM.
func (i *Issuer) CA() ([]byte, error) {
	a, err := i.open()
	if err != nil {
		return nil, err
	}
	return EncodeCertificates(a.cert), nil
}

// Issue returns a new certificate for host names and IP addresses.
func (i *Issuer) Issue(names []string) (Issued, error) {
	a, err := i.open()
	if err != nil {
		return Issued{}, err
	}
	return a.export(names, i.Now())
}

// open loads the CA, and creates or renews it if necessary.
func (i *Issuer) open() (*authority, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	a, err := loadAuthority(i.Dir, &kinds[0])
	if errors.Is(err, fs.ErrNotExist) {
		return i.create()
	}
	if err != nil || a.fits(i.Now()) {
		return a, err
	}
	wider, err := widen(i.Dir, []*authority{a}, i.Now())
	if err != nil {
		return nil, err
	}
	return wider[0], nil
}

func (i *Issuer) create() (*authority, error) {
	if err := os.MkdirAll(i.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("cannot create the directory for the CA: %w", err)
	}
	a, err := makeAuthority(&kinds[0], nil, nil, i.Now())
	if err != nil {
		return nil, err
	}
	if err := a.saveKey(i.Dir); err != nil {
		return nil, err
	}
	return a, saveCertificates(filepath.Join(i.Dir, caFile), []*authority{a})
}

// Issue returns another certificate for the node's names, which the node's clients trust.
func (id *Identity) Issue() (Issued, error) {
	id.mu.Lock()
	cas := id.cas
	id.mu.Unlock()
	if cas == nil {
		return Issued{}, errors.New("a node that uses tls.cert has no CA that could issue a certificate for its host names; get the certificate from the issuer of tls.cert")
	}
	return cas[0].export(id.o.Names, id.o.Now())
}

// export issues a certificate with an RSA key, which is what modules get from Azure IoT Edge.
func (a *authority) export(names []string, now time.Time) (Issued, error) {
	withRSA := authority{kind: &kinds[1], cert: a.cert, key: a.key}
	leaf, key, err := withRSA.issue(names, now)
	if err != nil {
		return Issued{}, err
	}
	keyPEM, err := encodeKey(key)
	return Issued{Chain: EncodeCertificates(leaf, a.cert), Key: keyPEM, NotAfter: leaf.NotAfter}, err
}
