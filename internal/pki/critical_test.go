package pki

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"log/slog"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// criticalIdentity fills a directory as earlier versions did, with critical name constraints. If
// usersName is set, the first CA has that name, as if the user had supplied the CA.
func criticalIdentity(t *testing.T, c *clock, usersName string) *Identity {
	t.Helper()
	id := mustOpen(t, Options{Dir: t.TempDir(), Names: []string{"hub.example.com", "10.1.2.3"}, Now: c.now})
	for i, ca := range id.cas {
		template := *ca.cert
		template.PermittedDNSDomainsCritical = true
		if i == 0 && usersName != "" {
			template.RawSubject, template.Subject = nil, pkix.Name{CommonName: usersName}
		}
		cert, err := ca.signAgain(&template)
		if err != nil {
			t.Fatal(err)
		}
		ca.cert = cert
		if err := id.renew(i); err != nil {
			t.Fatal(err)
		}
	}
	if err := saveCertificates(id.CAFile(), id.cas); err != nil {
		t.Fatal(err)
	}
	return id
}

// wantNotCritical checks the CA file, and that the handshakes and stored chains have the same CAs.
func wantNotCritical(t *testing.T, id *Identity) {
	t.Helper()
	inFile := certificatesOf(t, id.CAFile())
	for i, kind := range kinds {
		if inFile[i].PermittedDNSDomainsCritical {
			t.Errorf("the %s CA has critical name constraints", kind.name)
		}
		if !bytes.Equal(id.current[i].Load().Certificate[1], inFile[i].Raw) {
			t.Errorf("the %s handshake has another CA certificate than %s", kind.name, caFile)
		}
		if !certificatesOf(t, id.file(kind.serverFile))[1].Equal(inFile[i]) {
			t.Errorf("%s has another CA certificate than %s", kind.serverFile, caFile)
		}
	}
}

func TestNewAndRenewedCAsHaveNoCriticalConstraints(t *testing.T) {
	c := newClock()
	wantNotCritical(t, mustOpen(t, Options{Dir: t.TempDir(), Names: []string{"localhost"}, Now: c.now}))
	old := criticalIdentity(t, c, "")
	c.t = c.t.Add(caLifetime)
	wantNotCritical(t, mustOpen(t, old.o))
}

func TestAnUpgradeClearsOnlyTheCriticalFlag(t *testing.T) {
	c := newClock()
	old := criticalIdentity(t, c, "")
	given, err := old.Pool()
	if err != nil {
		t.Fatal(err)
	}
	c.t = c.t.AddDate(0, 1, 0)
	id := mustOpen(t, old.o)
	wantNotCritical(t, id)
	for i, kind := range kinds {
		before, after := old.cas[i].cert, id.cas[i].cert
		want := slices.Clone(before.Extensions)
		for j := range want {
			if want[j].Id.Equal(asn1.ObjectIdentifier{2, 5, 29, 30}) { // name constraints
				want[j].Critical = false
			}
		}
		if !reflect.DeepEqual(after.Extensions, want) {
			t.Errorf("%s: the extensions are %v, want %v", kind.name, after.Extensions, want)
		}
		if !after.NotBefore.Equal(before.NotBefore) || !after.NotAfter.Equal(before.NotAfter) {
			t.Errorf("%s: the dates have changed", kind.name)
		}
		if !id.current[i].Load().Leaf.Equal(old.current[i].Load().Leaf) {
			t.Errorf("%s: the server certificate has changed", kind.name)
		}
		next, _, err := id.cas[i].issue(id.o.Names, c.t)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := next.Verify(x509.VerifyOptions{Roots: given, DNSName: "hub.example.com", CurrentTime: c.t}); err != nil {
			t.Errorf("%s: a client with the previous file rejects the next server certificate: %v", kind.name, err)
		}
	}
	if got := id.Concerns(); len(got) != 0 {
		t.Errorf("the upgrade has raised concerns: %+v", got)
	}
	if !mustOpen(t, old.o).cas[0].cert.Equal(id.cas[0].cert) {
		t.Error("the next start has signed the CA again")
	}
}

func TestANodeServesTheCAThatAnotherNodeHasSignedAgain(t *testing.T) {
	old := criticalIdentity(t, newClock(), "")
	appended := criticalIdentity(t, newClock(), "").cas[0]
	if err := saveCertificates(old.CAFile(), []*authority{old.cas[0], old.cas[1], appended}); err != nil {
		t.Fatal(err)
	}
	first, second := old.o, old.o
	second.Dir = t.TempDir()
	if err := os.CopyFS(second.Dir, os.DirFS(first.Dir)); err != nil {
		t.Fatal(err)
	}
	shared := exported(t, first)
	if err := Import(second.Dir, shared, second.Names); err != nil {
		t.Fatal(err)
	}
	id := mustOpen(t, second)
	wantNotCritical(t, id)
	if !slices.ContainsFunc(certificatesOf(t, id.CAFile()), appended.cert.Equal) {
		t.Error("the import has dropped a certificate that the user had appended")
	}
	if !bytes.Equal(exported(t, second), shared) {
		t.Error("the nodes have different CA certificates")
	}
}

func TestAnUpgradeKeepsTheUsersCertificates(t *testing.T) {
	old := criticalIdentity(t, newClock(), "Example Corp")
	appended := criticalIdentity(t, newClock(), "").cas[0]
	if err := saveCertificates(old.CAFile(), []*authority{old.cas[0], old.cas[1], appended}); err != nil {
		t.Fatal(err)
	}
	got := certificatesOf(t, mustOpen(t, old.o).CAFile())
	if len(got) != 3 || !got[0].Equal(old.cas[0].cert) || !got[2].Equal(appended.cert) {
		t.Fatal("the user's certificates have changed")
	}
	if got[1].PermittedDNSDomainsCritical {
		t.Error("the generated CA still has critical name constraints")
	}
}

func TestANodeStartsIfItCannotStoreTheUpdatedCA(t *testing.T) {
	old := criticalIdentity(t, newClock(), "")
	writable := old.o
	writable.Dir = t.TempDir()
	if err := os.CopyFS(writable.Dir, os.DirFS(old.o.Dir)); err != nil {
		t.Fatal(err)
	}
	// Not even root can replace a directory with a file.
	if err := os.Mkdir(old.cas[0].earlierFile(old.o.Dir), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := Import(old.o.Dir, exported(t, writable), old.o.Names); !errors.Is(err, ErrOutdated) {
		t.Errorf("the import of another node's update returns %v, want ErrOutdated", err)
	}
	var log bytes.Buffer
	old.o.Logger = slog.New(slog.NewTextHandler(&log, nil))
	if !mustOpen(t, old.o).cas[0].cert.Equal(old.cas[0].cert) {
		t.Error("the node uses a CA certificate that it has not stored")
	}
	if !strings.Contains(log.String(), "Mbed TLS cannot connect") {
		t.Errorf("the log has no warning: %s", log.String())
	}
}
