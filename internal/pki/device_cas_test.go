package pki

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/pki/pkitest"
)

func TestFilesOfCAs(t *testing.T) {
	var self *pkitest.Signer
	ca := self.Sign(t, "ca", true)
	many := strings.Repeat(ca.PEM(), MaxDeviceCAs)
	for _, tt := range []struct {
		rule, text, err string
	}{
		{"one CA", ca.PEM(), ""},
		{"text before a certificate", "subject=ca\n" + ca.PEM(), ""},
		{"nothing trusts nobody", "", ""},
		{"25 CAs", many, ""},
		{"26 CAs", many + ca.PEM(), "more than 25"},
		{"a leaf", self.Sign(t, "leaf", false).PEM(), `"leaf" is not a CA certificate`},
		{"a key", "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n", "only certificates"},
		{"half a certificate", ca.PEM()[:100], "invalid PEM certificate"},
		{"bytes that are no certificate", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n", "x509"},
	} {
		_, err := ParseCAs([]byte(tt.text))
		if (err == nil) != (tt.err == "") || err != nil && !strings.Contains(err.Error(), tt.err) {
			t.Errorf("%s: %v", tt.rule, err)
		}
	}
}
