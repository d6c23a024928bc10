package issuer_test

import (
	"crypto/x509"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/certificates/catest"
)

const day = 24 * time.Hour

// enrolled returns a hub whose device d1 has a certificate, and a request that renews it.
func enrolled(t *testing.T, validity time.Duration) (*catest.Hub, issuance.Request) {
	t.Helper()
	h := catest.NewHub()
	h.StartCA(t)
	return h, issuance.Request{DeviceID: "d1", CSR: catest.CSR(catest.Key(), "d1"), Presented: h.Enroll(t, "d1", validity), Way: issuance.EST}
}

func TestARenewalKeepsTheValidityAndMovesToTheNewCA(t *testing.T) {
	h, r := enrolled(t, 9*day)
	old := catest.Must(h.CAs.Known())[0]
	ca := h.StartCA(t)
	h.Pass(6 * day)
	c := catest.Must(h.Issuer.Issue(t.Context(), r))
	if leaf := c.Leaf(); !credential.IssuedByHub(leaf) || !leaf.NotAfter.Equal(h.Time.Add(9*day)) || leaf.CheckSignatureFrom(ca.Certificate()) != nil || !c.Chain[1].Equal(ca.Certificate()) {
		t.Errorf("got %X until %v from %v", leaf.SerialNumber, leaf.NotAfter, leaf.Issuer)
	}
	if s := h.Devices["d1"].Issued; s.Current != credential.DescribeIssued(r.Presented, old.ID()) || s.Pending != credential.DescribeIssued(c.Leaf(), ca.ID()) {
		t.Errorf("the device has %+v", s)
	}
	if all := catest.Must(h.Issuer.Authorities(t.Context())); len(all) != 2 || !all[0].Equal(ca.Certificate()) || !all[1].Equal(old.Certificate()) {
		t.Errorf("the hub lists %d CAs", len(all))
	}
	if len(h.Refusals) > 0 || !h.Changes[1].Expired.IsZero() {
		t.Errorf("got the refusals %v and the change %v", h.Refusals, h.Changes[1])
	}
}

func TestAnExpiredCertificateRenewsFor30Days(t *testing.T) {
	h, r := enrolled(t, day)
	h.Pass(31 * day)
	if _, err := h.Issuer.Issue(t.Context(), r); err != nil || !h.Changes[1].Expired.Equal(r.Presented.NotAfter) {
		t.Fatalf("got %v and the changes %v", err, h.Changes)
	}
	h.Pass(time.Second)
	if _, err := h.Issuer.Issue(t.Context(), r); !errors.Is(err, issuance.ErrCredential) {
		t.Errorf("got %v", err)
	}
}

func TestRefusedRequestsAreListedAndChangeNothing(t *testing.T) {
	type request = issuance.Request
	forged := &x509.Certificate{Raw: []byte("forged"), SerialNumber: catest.NewCompanyCA(t, "x", nil, nil).SerialNumber}
	for name, c := range map[string]struct {
		change func(*catest.Hub, *request)
		want   error
	}{
		"a bad CSR":             {func(_ *catest.Hub, r *request) { r.CSR[len(r.CSR)-1]++ }, issuance.ErrRequest},
		"a validity of 1s":      {func(_ *catest.Hub, r *request) { r.Validity = time.Second }, issuance.ErrRequest},
		"a forged certificate":  {func(_ *catest.Hub, r *request) { r.Presented = forged }, issuance.ErrCredential},
		"forged, and no device": {func(_ *catest.Hub, r *request) { r.Presented, r.DeviceID = forged, "d\n2" }, issuance.ErrCredential},
		"forged, and revoked":   {func(h *catest.Hub, r *request) { h.Revoke("d1"); r.Presented = forged }, issuance.ErrCredential},
		"revoked":               {func(h *catest.Hub, _ *request) { h.Revoke("d1") }, issuance.ErrRevoked},
		"revoked meanwhile":     {func(h *catest.Hub, _ *request) { h.BeforeChange = func() { h.Revoke("d1") } }, issuance.ErrRevoked},
		"created again":         {func(h *catest.Hub, _ *request) { h.Create("d1") }, issuance.ErrCredential},
		"created again meanwhile": {func(h *catest.Hub, r *request) {
			r.Presented, h.BeforeChange = nil, func() { h.Create("d1") }
		}, device.ErrNotFound},
		"disabled":      {func(h *catest.Hub, _ *request) { h.Devices["d1"].Status = device.Disabled }, issuance.ErrDisabled},
		"factory":       {func(h *catest.Hub, _ *request) { h.Devices["d1"].Origin = &device.Origin{Thumbprint: "revoked"} }, issuance.ErrRevoked},
		"not turned on": {func(h *catest.Hub, r *request) { h.Create("d1"); r.Presented = nil }, issuance.ErrNotEnabled},
		"a gateway": {func(h *catest.Hub, r *request) {
			h.Create("d1").IoTEdge, r.Presented, r.Way = true, nil, issuance.Admin
		}, issuance.ErrNotEnabled},
		"no CA": {func(h *catest.Hub, _ *request) { clear(h.Settings.Log) }, issuance.ErrNoCA},
	} {
		h, r := enrolled(t, day)
		c.change(h, &r)
		if _, err := h.Issuer.Issue(t.Context(), r); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
		if len(h.Refusals) != 1 || !errors.Is(h.Refusals[0].Err, c.want) || !errors.As(h.Refusals[0].Err, new(issuance.RefusedError)) ||
			strings.Contains(h.Refusals[0].Client, "\n") {
			t.Errorf("%s: the refusals are %v", name, h.Refusals)
		}
		for _, change := range h.Changes[1:] {
			if change.Action == device.CertificateIssue {
				t.Errorf("%s: a certificate was stored", name)
			}
		}
	}
}

func TestExtrasAreLeftOutAndListed(t *testing.T) {
	h, r := enrolled(t, day)
	r.CSR = catest.CSR(catest.Key(), "d2", catest.AskForCA())
	if c := catest.Must(h.Issuer.Issue(t.Context(), r)).Leaf(); c.IsCA || c.Subject.CommonName != "d1" {
		t.Errorf("got %v with CA:%t", c.Subject, c.IsCA)
	}
	if len(h.Refusals) != 1 || !strings.Contains(h.Refusals[0].Err.Error(), `the name "d2" and the rights of a CA`) {
		t.Errorf("the refusals are %v", h.Refusals)
	}
}

func TestAnUnrelatedChangeDoesNotFailARequest(t *testing.T) {
	h, r := enrolled(t, day)
	h.BeforeChange = func() { h.Devices["d1"].ETag = "other" }
	if _, err := h.Issuer.Issue(t.Context(), r); err != nil {
		t.Error(err)
	}
}

func TestCheckNeedsNoDevice(t *testing.T) {
	h, r := enrolled(t, day)
	r.DeviceID, r.Presented = "new", nil
	if err := h.Issuer.Check(t.Context(), r); err != nil {
		t.Error(err)
	}
}

func TestOnlyADevicesOwnLoopIsThrottled(t *testing.T) {
	for validity, wait := range map[time.Duration]time.Duration{day: time.Minute, 30 * time.Second: 2 * time.Second} {
		h, r := enrolled(t, validity)
		stranger := r
		stranger.Presented = h.Enroll(t, "d2", validity)
		for range 10 { // the answers get lost, so the device presents the same certificate
			if _, err := h.Issuer.Issue(t.Context(), stranger); !errors.Is(err, issuance.ErrCredential) {
				t.Fatalf("the stranger got %v", err)
			}
			catest.Must(h.Issuer.Issue(t.Context(), r))
		}
		for range 3 {
			_, err := h.Issuer.Issue(t.Context(), r)
			if throttled, ok := errors.AsType[*issuance.ThrottledError](err); !ok || throttled.RetryAfter != wait {
				t.Fatalf("got %v, want a wait of %v", err, wait)
			}
		}
		catest.Must(h.Issuer.Issue(t.Context(), issuance.Request{DeviceID: "d1", CSR: r.CSR, Way: issuance.Admin}))
		h.Pass(wait)
		catest.Must(h.Issuer.Issue(t.Context(), r))
	}
}
