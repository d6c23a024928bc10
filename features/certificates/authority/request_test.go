package authority_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/certificates/authority"
	"github.com/gemello/gemello/features/certificates/catest"
)

func edKey() crypto.Signer { return ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)) }

// greedyRequest asks for everything that a device must not get.
func greedyRequest() []byte {
	serverAuth := pkix.Extension{Id: []int{2, 5, 29, 37}, Value: catest.Must(asn1.Marshal([]asn1.ObjectIdentifier{{1, 3, 6, 1, 5, 5, 7, 3, 1}}))}
	return catest.Must(x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{
		Subject: pkix.Name{CommonName: "other", Organization: []string{"admins"}}, DNSNames: []string{"hub.test"},
		ExtraExtensions: []pkix.Extension{catest.AskForCA(), serverAuth},
	}, edKey()))
}

func TestRequestsAreReadInTheFormsThatToolsWrite(t *testing.T) {
	der := catest.CSR(catest.Key(), "d1")
	text := catest.PEM("CERTIFICATE REQUEST", der)
	for name, b := range map[string]string{
		"DER": string(der), "PEM": text, "Windows": "\ufeff" + strings.ReplaceAll(catest.PEM("NEW CERTIFICATE REQUEST", der), "\n", "\r\n"),
		"with a key and text": "0 Subject: d1\n" + catest.PEM("PRIVATE KEY", []byte("x")) + text,
		"base64":              base64.StdEncoding.EncodeToString(der) + "\n",
		"short DER":           string(catest.CSR(edKey(), "")),
		"P-384":               string(catest.CSR(catest.Must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader)), "d1")),
	} {
		if r, err := authority.ParseRequest([]byte(b)); err != nil || len(r.Extras("d1", "")) > 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestBadRequestsAreRefusedWithTheReason(t *testing.T) {
	der := catest.CSR(catest.Key(), "d1")
	text := catest.PEM("CERTIFICATE REQUEST", der)
	for want, b := range map[string]string{
		"empty":                  "",
		"at most 16384":          strings.Repeat("x", issuance.MaxRequestBytes+1),
		"not a PKCS #10":         string(der[:len(der)-1]),
		"no CERTIFICATE REQUEST": catest.PEM("CERTIFICATE", der),
		"2 requests":             text + text,
		"no END line":            text[:100],
		"signature is wrong":     strings.Replace(string(der), "\x02d1", "\x02d2", 1),
		"param_enc named_curve":  strings.Replace(string(der), "\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07", "\x30\x08\x02\x06\x01\x01\x01\x01\x01\x01", 1),
		"compressed point":       strings.Replace(string(der), "\x03\x42\x00\x04", "\x03\x42\x00\x02", 1),
		"1024 bits is too weak":  string(catest.CSR(catest.Must(rsa.GenerateKey(rand.Reader, 1024)), "d1")), //nolint:gosec // the weak key under test
		"P-224 is too weak":      string(catest.CSR(catest.Must(ecdsa.GenerateKey(elliptic.P224(), rand.Reader)), "d1")),
	} {
		if _, err := authority.ParseRequest([]byte(b)); !errors.Is(err, issuance.ErrRequest) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestExtrasAreNamed(t *testing.T) {
	got := catest.Must(authority.ParseRequest(greedyRequest())).Extras("d1", "")
	want := []string{`the name "other"`, "alternative names", "the rights of a CA (CA:TRUE)", "uses besides client authentication"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	if got := catest.Must(authority.ParseRequest(catest.CSR(edKey(), "SN-1"))).Extras("d1", "sn-1"); got != nil {
		t.Errorf("the registration ID counts as %q", got)
	}
}

// checkLeaf fails unless a certificate names only the device, and allows only client authentication.
func checkLeaf(t *testing.T, c *x509.Certificate, id string) {
	t.Helper()
	if len(c.Subject.Names) != 1 || c.Subject.CommonName != id || len(c.DNSNames)+len(c.IPAddresses)+len(c.URIs)+len(c.EmailAddresses) > 0 {
		t.Errorf("the certificate of %q names %v and %v", id, c.Subject, c.DNSNames)
	}
	if c.IsCA || c.KeyUsage != x509.KeyUsageDigitalSignature || !slices.Equal(c.ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}) {
		t.Errorf("the certificate has CA:%t, and the usages %v and %v", c.IsCA, c.KeyUsage, c.ExtKeyUsage)
	}
}

func profile(id string, key crypto.PublicKey) authority.Profile {
	return authority.Profile{DeviceID: id, Key: key, Serial: big.NewInt(7), Validity: time.Hour, CRL: "https://hub.test/crl"}
}

func TestACertificateNamesOnlyItsDevice(t *testing.T) {
	ca := catest.Must(authority.New("test", catest.Start()))
	key := catest.Must(authority.ParseRequest(greedyRequest())).Key()
	for _, id := range []string{"d1", strings.Repeat("x", 128), "-:.+%_#*?!(),=@;$'", "a,CN=b", "*.example.com"} {
		c := catest.Must(ca.Issue(profile(id, key), catest.Start()))
		checkLeaf(t, c, id)
		if len(c.SubjectKeyId) != 20 || !slices.Equal(c.CRLDistributionPoints, []string{"http://hub.test:443/crl", "https://hub.test/crl"}) {
			t.Errorf("the certificate has the key identifier %x and the CRLs %q", c.SubjectKeyId, c.CRLDistributionPoints)
		}
		if !c.NotBefore.Equal(catest.Start().Add(-authority.Backdating)) || !c.NotAfter.Equal(catest.Start().Add(time.Hour)) {
			t.Errorf("the certificate is valid from %v to %v", c.NotBefore, c.NotAfter)
		}
		if err := verify(c, ca.Chain, x509.ExtKeyUsageClientAuth); err != nil {
			t.Error(err)
		}
		if verify(c, ca.Chain, x509.ExtKeyUsageServerAuth) == nil {
			t.Error("the certificate is good for a server")
		}
	}
}

func FuzzRequest(f *testing.F) {
	der := catest.CSR(catest.Key(), "d1")
	for _, seed := range [][]byte{der, greedyRequest(), catest.CSR(edKey(), ""), []byte(catest.PEM("CERTIFICATE REQUEST", der))} {
		f.Add(seed)
	}
	ca := catest.Must(authority.New("test", catest.Start()))
	f.Fuzz(func(t *testing.T, b []byte) {
		// Almost no mutation keeps its signature, so the input also becomes the extensions of a signed request.
		var extensions []pkix.Extension
		for _, id := range []int{15, 19, 37} {
			extensions = append(extensions, pkix.Extension{Id: []int{2, 5, 29, id}, Value: b})
		}
		for _, input := range [][]byte{b, catest.CSR(edKey(), strings.ToValidUTF8(string(b), ""), extensions...)} {
			r, err := authority.ParseRequest(input)
			if err != nil {
				if text := err.Error(); !errors.Is(err, issuance.ErrRequest) || len(text) > 2500 || strings.ContainsAny(text, "\r\n") {
					t.Fatalf("the error is %q", text)
				}
				continue
			}
			if text := strings.Join(r.Extras("d1", ""), ""); len(text) > 2000 || strings.ContainsAny(text, "\r\n") {
				t.Fatalf("the extras are %q", text)
			}
			c, err := ca.Issue(profile("d1", r.Key()), catest.Start())
			if err != nil || !authority.HasKey(c, r.Key()) {
				t.Fatalf("an accepted request got no certificate for its key: %v", err)
			}
			checkLeaf(t, c, "d1")
		}
	})
}
