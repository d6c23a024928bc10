package accesscmd

import "testing"

func TestAuditLinesOfCertificatesAreReadable(t *testing.T) {
	const issued = `"certificate":{"serial":"0B","notAfter":"T2"}`
	for detail, want := range map[string]string{
		`{"action":"issue","via":"admin",` + issued + `}`:                               "issue via admin: serial 0B, valid until T2",
		`{"action":"issue","via":"est","presented":"AA","expired":"T1",` + issued + `}`: "renew after expiry (expired at T1) via est: serial 0B, valid until T2",
		`{"action":"use","presented":"AA"}`:                                             "first use of the certificate with thumbprint AA",
		`{"action":"revoke"}`:                                                           "revoke",
	} {
		if got := detailText("certificate", []byte(detail)); got != want {
			t.Errorf("%s: %q, want %q", detail, got, want)
		}
	}
}
