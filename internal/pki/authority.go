package pki

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/wholefile"
)

// caFile has the certificates of all CAs of the directory, in the order of kinds.
const caFile = "ca.pem"

// caNamePrefix starts the common name of every CA that this package creates.
const caNamePrefix = "gemello CA "

const (
	// caLifetime outlives devices that are told of the CA once.
	caLifetime = 10 * 365 * 24 * time.Hour
	// caRenewBefore is how long before its end a CA is renewed: whoever is told of it
	// from then on has the new end, and the others can be told in time.
	caRenewBefore = 365 * 24 * time.Hour
	// caBackdate lets clients use a CA that was made while the clock was ahead.
	caBackdate = 365 * 24 * time.Hour
	// leafLifetime: browsers and Apple's clients refuse server certificates of
	// more than 398 days; the hub promises 397, both ends included.
	leafLifetime = 397*24*time.Hour - time.Second
	// backdate lets clients connect whose clocks are behind, or to a hub whose clock is
	// ahead.
	backdate = 24 * time.Hour
)

// authority is a CA of the hub's own.
//
// Clients are given its certificate once, and a fleet can't be told of another one in a
// day. So the key and the name stay for as long as the hub's names allow. When the dates
// do not fit the clock, because their end is near or the clock was wrong when they were
// chosen, the certificate is made anew with dates that are wider: a client that has an
// earlier file finds the same name and key in it and goes on until that file's own end.
// The earlier file is kept under another name, so that its end can be told of.
type authority struct {
	kind *keyKind
	cert *x509.Certificate
	key  crypto.Signer
}

// openAuthorities loads the CAs of dir, one for each of kinds, or makes them when there
// are none or when the first one's name constraints exclude one of the names. replaced is
// the file that earlier CAs were moved to, "" when they were kept.
func openAuthorities(dir string, names []string, now time.Time) (all []*authority, replaced string, err error) {
	first, err := loadAuthority(dir, &kinds[0])
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return nil, "", err
	case first.permits(names):
		all, err = first.accompany(dir, now)
		return all, "", err
	default:
		// The certificates go first: a crash in between leaves keys without
		// any, which are replaced, never a pair that doesn't match.
		replaced = first.earlierFile(dir)
		if err := os.Rename(filepath.Join(dir, caFile), replaced); err != nil {
			return nil, "", fmt.Errorf("cannot replace the CA: %w", err)
		}
	}
	dns, ips := constraints(names)
	for i := range kinds {
		a, err := makeAuthority(&kinds[i], dns, ips, now)
		if err == nil {
			err = a.saveKey(dir)
		}
		if err != nil {
			return nil, "", err
		}
		all = append(all, a)
	}
	return all, replaced, saveCertificates(filepath.Join(dir, caFile), all)
}

// errAlone says that the first CA has to do without the others.
var errAlone = errors.New("the hub has no CA with an RSA key, so devices that support only RSA cannot connect")

// accompany loads the CAs beside the first, or makes them where there are none, as in a
// directory of a version that had one. When they can't be written the error wraps errAlone
// and the first goes on alone.
func (a *authority) accompany(dir string, now time.Time) (all []*authority, err error) {
	all = append(all, a)
	added := false
	for i := 1; i < len(kinds); i++ {
		b, err := loadAuthority(dir, &kinds[i])
		if errors.Is(err, fs.ErrNotExist) {
			// What one may sign for the others may, too, or a name that comes back would
			// replace all of them.
			b, err = makeAuthority(&kinds[i], a.cert.PermittedDNSDomains, a.cert.PermittedIPRanges, now)
			if err == nil {
				err = b.saveKey(dir)
			}
			if err != nil {
				return all[:1], fmt.Errorf("%w: %w", errAlone, err)
			}
			added = true
		}
		if err != nil {
			return nil, err
		}
		all = append(all, b)
	}
	if !added {
		return all, nil
	}
	if err := saveCertificates(filepath.Join(dir, caFile), all); err != nil {
		return all[:1], fmt.Errorf("%w: %w", errAlone, err)
	}
	return all, nil
}

// loadAuthority reads the CA of a kind. The error wraps fs.ErrNotExist when there is no
// certificate of it.
func loadAuthority(dir string, kind *keyKind) (*authority, error) {
	file := filepath.Join(dir, caFile)
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("cannot read the CA certificate: %w", err)
	}
	cert, err := kind.find(text)
	if err != nil {
		return nil, fmt.Errorf("cannot parse the CA certificate %s: %w; if the file is damaged, copy it from a restored backup", file, err)
	}
	keyPEM, err := os.ReadFile(filepath.Join(dir, kind.caKeyFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("the CA certificate %s exists, but its key %s is missing; restore the key, or %s to have a new CA created", file, kind.caKeyFile, kind.anew)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the CA key: %w", err)
	}
	key, err := parseKey(keyPEM)
	if err != nil {
		return nil, fmt.Errorf("cannot parse the CA key %s: %w; if the file is damaged, copy it from a restored backup", filepath.Join(dir, kind.caKeyFile), err)
	}
	a := &authority{kind: kind, cert: cert, key: key}
	if !a.owns(cert) {
		return nil, fmt.Errorf("the CA certificate %s does not match the key %s; copy both files from a restored backup, or %s to have a new CA created", file, kind.caKeyFile, kind.anew)
	}
	return a, nil
}

// owns reports whether a certificate is for the key of the CA.
func (a *authority) owns(c *x509.Certificate) bool {
	public, ok := a.key.Public().(interface{ Equal(crypto.PublicKey) bool })
	return ok && public.Equal(c.PublicKey)
}

func makeAuthority(kind *keyKind, dns []string, ips []*net.IPNet, now time.Time) (*authority, error) {
	key, err := kind.makeKey()
	if err != nil {
		return nil, fmt.Errorf("cannot generate the CA key: %w", err)
	}
	serial := newSerial()
	template := &x509.Certificate{
		SerialNumber: serial,
		// The serial keeps apart two hubs' CAs in one trust store.
		Subject:               pkix.Name{CommonName: fmt.Sprintf("%s%x", caNamePrefix, serial.Bytes()[:4]), Organization: []string{"gemello"}},
		NotBefore:             now.Add(-caBackdate),
		NotAfter:              now.Add(caLifetime),
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		// A device or a laptop that trusts this CA trusts it for the hub alone. The
		// constraints are not critical; see clearCritical.
		PermittedDNSDomains: dns,
		PermittedIPRanges:   ips,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("cannot create the CA certificate: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("cannot create the CA certificate: %w", err)
	}
	return &authority{kind: kind, cert: cert, key: key}, nil
}

// saveKey comes before saveCertificates; see openAuthorities.
func (a *authority) saveKey(dir string) error {
	keyPEM, err := encodeKey(a.key)
	if err != nil {
		return err
	}
	return wholefile.Write(filepath.Join(dir, a.kind.caKeyFile), keyPEM, 0o600)
}

// saveCertificates writes a file for clients that trust the CAs.
func saveCertificates(file string, all []*authority) error {
	return wholefile.Write(file, EncodeCertificates(caCertificates(all)...), 0o644)
}

func caCertificates(all []*authority) []*x509.Certificate {
	certs := make([]*x509.Certificate, len(all))
	for i, a := range all {
		certs[i] = a.cert
	}
	return certs
}

// issue makes a server certificate for the names.
func (a *authority) issue(names []string, now time.Time) (leaf *x509.Certificate, key crypto.Signer, err error) {
	if key, err = a.kind.makeKey(); err != nil {
		return nil, nil, fmt.Errorf("cannot generate the server key: %w", err)
	}
	notBefore := now.Add(-backdate)
	notAfter := notBefore.Add(leafLifetime)
	if notAfter.After(a.cert.NotAfter) {
		notAfter = a.cert.NotAfter
	}
	template := &x509.Certificate{
		SerialNumber: newSerial(),
		Subject:      pkix.Name{CommonName: commonName(names), Organization: []string{"gemello"}},
		NotBefore:    notBefore,
		NotAfter:     notAfter,
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	for _, n := range names {
		if ip := net.ParseIP(n); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, strings.ToLower(n))
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, key.Public(), a.key)
	if err != nil {
		return nil, nil, fmt.Errorf("cannot sign the server certificate: %w", err)
	}
	leaf, err = x509.ParseCertificate(der)
	return leaf, key, err
}

// commonName is for people; the names that count are the alternative ones. It is
// no address: without a DNS name beside it OpenSSL takes "127.0.0.1" for one and
// finds it outside the CA's constraints. It has room for 64 bytes.
func commonName(names []string) string {
	for _, n := range names {
		if net.ParseIP(n) == nil && len(n) <= 64 {
			return n
		}
	}
	return "gemello hub"
}

// issued reports whether leaf is this CA's, carries exactly the names and needs
// no renewal yet.
func (a *authority) issued(leaf *x509.Certificate, names []string, now time.Time) bool {
	var have, want []string
	have = append(have, leaf.DNSNames...)
	for _, ip := range leaf.IPAddresses {
		have = append(have, ip.String())
	}
	for _, n := range names {
		if ip := net.ParseIP(n); ip != nil {
			n = ip.String()
		}
		want = append(want, strings.ToLower(n))
	}
	slices.Sort(have)
	slices.Sort(want)
	return slices.Equal(have, want) && now.Before(renewAt(leaf)) && !now.Before(leaf.NotBefore) && leaf.CheckSignatureFrom(a.cert) == nil
}

// renewAt is when two thirds of the leaf's life are over.
func renewAt(leaf *x509.Certificate) time.Time {
	return leaf.NotAfter.Add(-leaf.NotAfter.Sub(leaf.NotBefore) / 3)
}

// newSerial is 127 random bits with the first set, so that it is never short.
func newSerial() *big.Int {
	var b [16]byte
	rand.Read(b[:])
	b[0] = b[0]&0x7f | 0x40
	return new(big.Int).SetBytes(b[:])
}
