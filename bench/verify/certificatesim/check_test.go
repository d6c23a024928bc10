package certificatesim

import (
	"crypto/tls"
	"crypto/x509"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
)

func TestListsThatDisagreeWithTheDevicesAreFound(t *testing.T) {
	certificate := func(serial int64) *tls.Certificate {
		return &tls.Certificate{Leaf: &x509.Certificate{SerialNumber: big.NewInt(serial), NotAfter: time.Now().AddDate(1, 0, 0)}}
	}
	devices := []*simDevice{{id: "good", current: certificate(1)}, {id: "bad", current: certificate(2), pending: certificate(3), ban: &ban{name: "revoked"}}}
	correct := map[string]string{"good": credential.DescribeIssued(devices[0].current.Leaf, "").Thumbprint}
	for want, lists := range map[string]struct {
		listed  map[string]string
		revoked map[string]bool
	}{
		"":                               {correct, map[string]bool{"2": true, "3": true}},
		"the hub lists the certificate":  {nil, map[string]bool{"2": true, "3": true}},
		"lacks the certificate 3 of bad": {correct, map[string]bool{"2": true}},
		"has the certificate 1":          {correct, map[string]bool{"1": true, "2": true, "3": true}},
	} {
		r := &run{devices: devices}
		r.compareLists(lists.listed, lists.revoked)
		if found := strings.Join(r.verdict.Findings, "\n"); r.verdict.Passed() != (want == "") || !strings.Contains(found, want) {
			t.Errorf("the findings are %q, want %q", found, want)
		}
	}
}
