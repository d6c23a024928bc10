package authority

import (
	"cmp"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"math/big"
	"net"
	"net/url"
	"time"

	"github.com/gemello/gemello/device/issuance"
)

// Profile has all that differs between the certificates of devices.
type Profile struct {
	DeviceID string
	Key      crypto.PublicKey
	Serial   *big.Int
	Validity time.Duration
	// CRL is the https address of the CA's revocation list. It may be empty.
	CRL string
}

// Issue signs a certificate for client authentication, whose only name is the device ID. The
// certificate does not outlive the CA. If the CA has expired, the error wraps issuance.ErrNoCA.
func (ca *CA) Issue(p Profile, now time.Time) (*x509.Certificate, error) {
	if err := ca.CheckExpiry(now); err != nil {
		return nil, err
	}
	keyID, err := subjectKeyID(p.Key)
	if err != nil {
		return nil, fmt.Errorf("cannot encode the public key of %q: %w", p.DeviceID, err)
	}
	template := &x509.Certificate{
		SerialNumber: p.Serial, Subject: pkix.Name{CommonName: p.DeviceID}, SubjectKeyId: keyID,
		NotBefore: now.Add(-Backdating), NotAfter: now.Add(p.Validity),
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if end := ca.NotAfter(); template.NotAfter.After(end) {
		template.NotAfter = end
	}
	if p.CRL != "" && ca.signsCRLs() {
		template.CRLDistributionPoints = distributionPoints(p.CRL)
	}
	return sign(template, ca.Certificate(), p.Key, ca.Key)
}

// subjectKeyID returns the identifier of a key by method 1 of RFC 7093.
func subjectKeyID(key crypto.PublicKey) ([]byte, error) {
	der, err := x509.MarshalPKIXPublicKey(key)
	if err != nil {
		return nil, err
	}
	var info struct {
		Algorithm pkix.AlgorithmIdentifier
		Key       asn1.BitString
	}
	_, err = asn1.Unmarshal(der, &info)
	sum := sha256.Sum256(info.Key.Bytes)
	return sum[:20], err
}

// distributionPoints returns the addresses of a CRL. The first address uses http on the same port, because
// most verifiers accept nothing else. The https address serves behind a proxy that passes only TLS.
func distributionPoints(secure string) []string {
	u, err := url.Parse(secure)
	if err != nil {
		return []string{secure}
	}
	u.Scheme, u.Host = "http", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443"))
	return []string{u.String(), secure}
}

// CheckExpiry returns an error that wraps issuance.ErrNoCA if the CA can no longer issue certificates.
func (ca *CA) CheckExpiry(now time.Time) error {
	if end := ca.NotAfter(); !now.Before(end) {
		return fmt.Errorf("the hub's CA for devices expired on %s; an admin must run \"gemello ca rotate\"%.0w", day(end), issuance.ErrNoCA)
	}
	return nil
}

// CRLValidity is how long other systems may use a revocation list.
const CRLValidity = 24 * time.Hour

// CRL signs a revocation list, and returns it in DER. The list's number is the time, so that the
// numbers grow on all nodes without a shared counter.
func (ca *CA) CRL(entries []x509.RevocationListEntry, now time.Time) ([]byte, error) {
	// Go insists on two extensions that an imported certificate may lack.
	issuer := *ca.Certificate()
	issuer.KeyUsage |= x509.KeyUsageCRLSign
	if len(issuer.SubjectKeyId) == 0 {
		sum := sha256.Sum256(issuer.RawSubjectPublicKeyInfo)
		issuer.SubjectKeyId = sum[:20]
	}
	der, err := x509.CreateRevocationList(rand.Reader, &x509.RevocationList{
		Number: big.NewInt(now.UnixMilli()), ThisUpdate: now.Add(-Backdating), NextUpdate: now.Add(CRLValidity),
		RevokedCertificateEntries: entries,
	}, &issuer, ca.Key)
	if err != nil {
		return nil, fmt.Errorf("cannot sign the CRL of the CA %s: %w", ca.ID(), err)
	}
	return der, nil
}

func day(t time.Time) string { return t.UTC().Format(time.DateOnly) }
