package admission

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"log/slog"
	"math/big"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/https"
	"github.com/gemello/gemello/internal/edgewire"
	"github.com/gemello/gemello/internal/pki/pkitest"
)

// signMarked returns a certificate of the device d1 that has the mark of a hub's CA, and lasts an hour.
func signMarked(t *testing.T, ca *pkitest.Signer) *x509.Certificate {
	t.Helper()
	serial := credential.SerialMark + rand.Text()[:credential.SerialBytes-len(credential.SerialMark)]
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
		SerialNumber: new(big.Int).SetBytes([]byte(serial)), Subject: pkix.Name{CommonName: "d1"},
		NotBefore: time.Now(), NotAfter: time.Now().Add(time.Hour), ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}, ca.Cert, ca.Key.Public(), ca.Key)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return leaf
}

func TestOnlyTheIdentityAdmitsAnIssuedCertificate(t *testing.T) {
	var self *pkitest.Signer
	ca, file := self.Sign(t, "ca", true), filepath.Join(t.TempDir(), "ca.pem")
	pkitest.WriteFile(t, file, ca.PEM())
	cas, err := OpenDeviceCAs(file, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	leaf := signMarked(t, ca)
	own, other := credential.DescribeIssued(leaf, "ca"), credential.DescribeIssued(signMarked(t, ca), "ca")
	byThumbprint := device.Auth{Type: device.AuthSelfSigned, PrimaryThumbprint: own.Thumbprint}
	for _, tt := range []struct {
		name    string
		id      device.Identity
		after   time.Duration
		pending bool
		want    error
	}{
		{name: "current", id: device.Identity{Issued: &device.Issued{Current: own, Pending: other}}},
		{name: "pending", id: device.Identity{Issued: &device.Issued{Current: other, Pending: own}}, pending: true},
		{name: "a clock that is a little behind", id: device.Identity{Issued: &device.Issued{Current: own}}, after: -time.Minute},
		{name: "not valid yet", id: device.Identity{Issued: &device.Issued{Current: own}}, after: -time.Hour, want: errIssuedEarly},
		{name: "expired", id: device.Identity{Issued: &device.Issued{Current: own}}, after: time.Hour, want: errIssuedExpired},
		{name: "former", id: device.Identity{Issued: &device.Issued{Current: other, Former: []device.Certificate{own}}}, want: errNotIssued},
		{name: "revoked", id: device.Identity{Issued: &device.Issued{Revoked: time.Now()}}, want: errRevoked},
		{name: "disabled", id: device.Identity{Status: device.Disabled, Issued: &device.Issued{Current: own}}, want: errDisabled},
		{name: "a module", id: device.Identity{ModuleID: "m", Issued: &device.Issued{Current: own}}, want: errNotIssued},
		{name: "a thumbprint set by hand", id: device.Identity{Auth: byThumbprint}, want: errNotIssued},
		{name: "the CA in tls.device_ca", id: device.Identity{Auth: device.Auth{Type: device.AuthCA}}, want: errNotIssued},
	} {
		tt.id.DeviceID = "d1"
		hub := &Hub{cas: cas, Now: func() time.Time { return leaf.NotBefore.Add(tt.after + time.Second) }}
		got, err := (&verifier{hub: hub, certificates: []*x509.Certificate{leaf}}).verify(&tt.id)
		switch {
		case !errors.Is(err, tt.want):
			t.Errorf("%s: got %v, want %v", tt.name, err, tt.want)
		case err == nil && (got.pending != tt.pending || !got.expires.Equal(leaf.NotAfter)):
			t.Errorf("%s: admitted as %+v", tt.name, got)
		case err != nil:
			if _, next := Explain(&ingest.Refusal{Err: err}); next == "" || !errors.Is(err, ingest.ErrUnauthorized) {
				t.Errorf("%s: %q is no refusal with a remedy", tt.name, err)
			}
		}
	}
}

// changeCertificate changes the certificates of the device d1.
func (r *rig) changeCertificate(c device.CertificateChange) {
	r.t.Helper()
	id, err := r.SealedIdentity(r.t.Context(), device.Ref{Device: "d1"})
	if err == nil {
		c.DeviceID, c.Generation, c.Audit = "d1", id.GenerationID, hubtest.Audit
		_, err = r.ChangeCertificate(r.t.Context(), c)
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// issue gives the device d1 a pending certificate.
func (r *rig) issue() *x509.Certificate {
	r.t.Helper()
	leaf := signMarked(r.t, (*pkitest.Signer)(nil).Sign(r.t, "ca", true))
	r.changeCertificate(device.CertificateChange{Action: device.CertificateIssue, New: credential.DescribeIssued(leaf, "ca"), Validity: time.Hour, Via: device.ViaAdmin})
	return leaf
}

// carriedSession also collects the patches that a gateway would get.
type carriedSession struct {
	fakeSession
	patches chan string
}

func (s *carriedSession) DesiredChanged(_ int64, patch []byte) { s.patches <- string(patch) }

func TestACarriedSessionLastsAsLongAsTheCurrentCertificate(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	r, ctx, from := newRig(t), t.Context(), netip.MustParseAddrPort("192.0.2.7:4000")
	r.make(device.Identity{DeviceID: "gw", IoTEdge: true})
	uplink, err := r.hub.connect(ctx, ingest.Credentials{DeviceID: "gw", Token: r.token(device.Ref{Device: "gw"}, ""), Remote: from}, &fakeSession{closed: make(chan ingest.Reason, 1)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer uplink.Close(ingest.ReasonClient, nil)
	gateway, err := uplink.Edge(ctx)
	if err != nil {
		t.Fatal(err)
	}
	r.make(device.Identity{DeviceID: "d1", DeviceScope: gateway.Scope})
	report := func(by *Edge, leaf *x509.Certificate) error {
		child, err := r.SealedIdentity(ctx, device.Ref{Device: "d1"})
		if err != nil {
			return err
		}
		return by.UseCertificate(ctx, child, credential.DescribeIssued(leaf, "").Thumbprint, from.String())
	}
	if err := report(gateway, r.issue()); err != nil {
		t.Fatal(err)
	}
	s := &carriedSession{fakeSession{closed: make(chan ingest.Reason, 1)}, make(chan string, 8)}
	carried, err := uplink.Carry(ctx, ingest.Credentials{DeviceID: "d1", Remote: from}, s)
	if err != nil {
		t.Fatal(err)
	}
	defer carried.Close(ingest.ReasonClient, nil)
	if _, err := carried.(*link).IssueCertificate(ctx, issuance.Request{}); !errors.Is(err, ingest.ErrUnauthorized) {
		t.Errorf("a gateway that asks for its child's certificate got %v", err)
	}

	renewed := r.issue()
	hubtest.Eventually(t, "the announcement of the renewal", func() bool { return len(s.patches) > 0 || len(s.closed) > 0 })
	if err := report(&Edge{ID: "other", Scope: "other", hub: r.hub}, renewed); !errors.Is(err, ingest.ErrUnauthorized) {
		t.Errorf("the report of another gateway got %v", err)
	}
	s.wantOpen(t)
	if patch := <-s.patches; patch != edgewire.RenewalPatch {
		t.Errorf("the gateway got %s", patch)
	}
	if err := report(gateway, renewed); err != nil {
		t.Fatal(err)
	}
	s.wantClosed(t, ingest.ReasonDisabled)
}

func TestAnUploadURLLastsAsLongAsItsIssuedCertificate(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	r := newUploadRig(t)
	begin := func(leaf *x509.Certificate) https.Upload {
		t.Helper()
		d, err := Requests{Hub: r.hub, Uploads: r.uploads}.Admit(t.Context(), ingest.Credentials{
			Protocol: "https", DeviceID: "d1", PeerCertificates: []*x509.Certificate{leaf}, Remote: netip.MustParseAddrPort("192.0.2.7:4000"),
		})
		if err != nil {
			t.Fatal(err)
		}
		u, err := d.BeginUpload(t.Context(), "f")
		if err != nil {
			t.Fatal(err)
		}
		return u
	}
	first := begin(r.issue())
	renewed := r.issue()
	r.blob("during a renewal", 201, "PUT", first, "", strings.NewReader("x"))
	second := begin(renewed)
	r.blob("requested in the first use of a certificate", 201, "PUT", second, "", strings.NewReader("x"))
	r.blob("of the previous certificate", 403, "GET", first, "", nil)
	r.changeCertificate(device.CertificateChange{Action: device.CertificateRevoke})
	r.blob("revoked", 403, "GET", second, "", nil)
}
