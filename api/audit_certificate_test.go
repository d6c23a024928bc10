package api

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
)

func TestTheAuditTrailShowsARenewalAfterExpiry(t *testing.T) {
	c := device.CertificateChange{Action: device.CertificateIssue, Generation: "g1", Via: device.ViaEST, Presented: "AA", Expired: apitest.Time,
		New: device.Certificate{Thumbprint: "BB", Serial: "0B", CA: "c1", NotAfter: apitest.Time.AddDate(1, 0, 0)}}
	body, err := c.Encode()
	if err != nil {
		t.Fatal(err)
	}
	l, ok := auditOf(&TopicRecord{Key: []byte("d1"), Value: body, Headers: []RecordHeader{{device.HeaderKind, []byte(device.KindCertificate)}}})
	want := `{"action":"issue","object":"d1","via":"est","presented":"AA",` +
		`"certificate":{"thumbprint":"BB","serial":"0B","ca":"c1","notAfter":"2027-01-02T03:04:05Z"},"expired":"2026-01-02T03:04:05Z"}`
	if !ok || strings.TrimSpace(string(l.Detail)) != want {
		t.Errorf("the detail is %s, want %s", l.Detail, want)
	}
}
