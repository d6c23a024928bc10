package authority_test

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/certificates/authority"
	"github.com/gemello/gemello/features/certificates/catest"
)

// verify checks a certificate as another system does that trusts the end of the chain.
func verify(c *x509.Certificate, chain []*x509.Certificate, usage x509.ExtKeyUsage) error {
	o := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: catest.Start(), KeyUsages: []x509.ExtKeyUsage{usage}}
	o.Roots.AddCert(chain[len(chain)-1])
	for _, issuer := range chain {
		o.Intermediates.AddCert(issuer)
	}
	_, err := c.Verify(o)
	return err
}

func load(certificates, key string) (*authority.CA, error) {
	return authority.Import([]byte(certificates), []byte(key), catest.Start())
}

func checkImport(t *testing.T, certificates, key string, length int) {
	t.Helper()
	ca, err := load(certificates, key)
	if err != nil || len(ca.Chain) != length || ca.Certificate().Subject.CommonName != "devices" {
		t.Fatalf("got %v, %v", ca, err)
	}
	leaf := catest.Must(ca.Issue(profile("d1", edKey().Public()), catest.Start()))
	list := catest.Must(x509.ParseRevocationList(catest.Must(ca.CRL(nil, catest.Start()))))
	if err := errors.Join(verify(leaf, ca.Chain, x509.ExtKeyUsageClientAuth), list.CheckSignatureFrom(ca.Certificate())); err != nil {
		t.Error(err)
	}
}

func TestImportReadsTheFormsThatPeopleHave(t *testing.T) {
	root := catest.NewCompanyCA(t, "root", nil, nil)
	middle := catest.NewCompanyCA(t, "middle", root, nil)
	ca := catest.NewCompanyCA(t, "devices", middle, nil)
	sec1 := catest.PEM("EC PARAMETERS", []byte{6, 1, 1}) + catest.PEM("EC PRIVATE KEY", catest.Must(x509.MarshalECPrivateKey(ca.Key.(*ecdsa.PrivateKey))))
	bundle := "Bag Attributes\r\n" + strings.ReplaceAll(ca.KeyPEM()+root.PEM()+ca.PEM()+middle.PEM()+root.PEM(), "\n", "\r\n")
	plain := catest.NewCompanyCA(t, "devices", root, edKey(), func(c *x509.Certificate) { c.KeyUsage = 0 })
	checkImport(t, ca.PEM(), ca.KeyPEM(), 1)
	checkImport(t, ca.PEM()+middle.PEM(), sec1, 2)
	checkImport(t, bundle, bundle, 3)
	checkImport(t, plain.PEM(), plain.KeyPEM(), 1)
}

func TestImportReadsAnRSAKey(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	key := catest.Must(rsa.GenerateKey(rand.Reader, 2048))
	checkImport(t, catest.NewCompanyCA(t, "devices", nil, key).PEM(), catest.PEM("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key)), 1)
	if _, err := authority.ParseRequest(catest.CSR(key, "d1")); err != nil {
		t.Error(err)
	}
}

func TestImportSaysWhatIsWrong(t *testing.T) {
	root := catest.NewCompanyCA(t, "root", nil, nil)
	ca := catest.NewCompanyCA(t, "devices", root, nil)
	changed := func(edit func(*x509.Certificate)) [2]string {
		return [2]string{catest.NewCompanyCA(t, "devices", root, ca.Key, edit).PEM(), ca.KeyPEM()}
	}
	shortRoot := catest.NewCompanyCA(t, "root", nil, root.Key, func(c *x509.Certificate) { c.MaxPathLenZero = true })
	wrap := func(class, tag int, b []byte) []byte {
		return catest.Must(asn1.Marshal(asn1.RawValue{Class: class, Tag: tag, IsCompound: true, Bytes: b}))
	}
	dirName := wrap(0, asn1.TagSequence, wrap(2, 0, wrap(0, asn1.TagSequence, wrap(2, 4, root.RawSubject))))
	for want, in := range map[string][2]string{
		"no certificate":          {ca.KeyPEM(), ca.KeyPEM()},
		"no private key":          {ca.PEM(), ca.PEM()},
		"protected by a password": {ca.PEM(), catest.PEM("ENCRYPTED PRIVATE KEY", []byte("x"))},
		"openssl pkey":            {ca.PEM(), strings.Replace(ca.KeyPEM(), "KEY-----\n", "KEY-----\nProc-Type: 4,ENCRYPTED\n\n", 1)},
		"damaged":                 {ca.PEM(), catest.PEM("OPENSSH PRIVATE KEY", []byte("x"))},
		"more than one":           {ca.PEM(), ca.KeyPEM() + root.KeyPEM()},
		"does not match":          {ca.PEM(), root.KeyPEM()},
		"not in the chain":        {ca.PEM() + catest.NewCompanyCA(t, "other", nil, nil).PEM(), ca.KeyPEM()},
		"cannot verify":           {ca.PEM() + catest.NewCompanyCA(t, "root", nil, nil).PEM(), ca.KeyPEM()},
		"pathlen":                 {ca.PEM() + shortRoot.PEM(), ca.KeyPEM()},
		"is not a CA":             changed(func(c *x509.Certificate) { c.IsCA = false }),
		"keyCertSign":             changed(func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageDigitalSignature }),
		"clientAuth":              changed(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }),
		"expired on 2027-01-01":   changed(func(c *x509.Certificate) { c.NotAfter = catest.Start() }),
		"not valid before":        changed(func(c *x509.Certificate) { c.NotBefore = catest.Start().Add(time.Hour) }),
		"dirName": changed(func(c *x509.Certificate) {
			c.ExtraExtensions = []pkix.Extension{{Id: []int{2, 5, 29, 30}, Value: dirName}}
		}),
	} {
		if _, err := load(in[0], in[1]); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestACertificateNeverOutlivesItsChain(t *testing.T) {
	end := catest.Start().Add(time.Minute)
	root := catest.NewCompanyCA(t, "root", nil, nil, func(c *x509.Certificate) { c.NotAfter = end })
	company := catest.NewCompanyCA(t, "devices", root, nil, func(c *x509.Certificate) {
		c.KeyUsage, c.PermittedDNSDomains = x509.KeyUsageCertSign, []string{"example.com"}
	})
	ca := catest.Must(load(company.PEM()+root.PEM(), company.KeyPEM()))
	if c := catest.Must(ca.Issue(profile("d1", edKey().Public()), catest.Start())); !c.NotAfter.Equal(end) || c.CRLDistributionPoints != nil {
		t.Errorf("the certificate expires at %v, and names the CRLs %q", c.NotAfter, c.CRLDistributionPoints)
	}
	if _, err := ca.Issue(profile("d1", edKey().Public()), end); !errors.Is(err, issuance.ErrNoCA) {
		t.Errorf("an expired CA returned %v", err)
	}
	warnings := fmt.Sprint(ca.Warnings(catest.Start()))
	for _, want := range []string{"expires on 2027-01-01", "cRLSign", "DNS names"} {
		if !strings.Contains(warnings, want) {
			t.Errorf("the warnings %s lack %q", warnings, want)
		}
	}
}
