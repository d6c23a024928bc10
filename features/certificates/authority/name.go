package authority

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"strings"
)

// labels names the attributes that Go prints as a number and hexadecimal digits. The CAs of Active
// Directory have domain components.
var labels = map[string]string{"0.9.2342.19200300.100.1.25": "DC", "1.2.840.113549.1.9.1": "emailAddress"}

// NameText returns the subject or issuer of a parsed certificate as text.
func NameText(n pkix.Name) string {
	parts := make([]string, len(n.Names))
	for i, attribute := range n.Names {
		label, known := labels[attribute.Type.String()]
		if known {
			attribute.Type = oidCommonName // so that Go escapes the value
		}
		text := pkix.RDNSequence{{attribute}}.String()
		if known {
			text = label + strings.TrimPrefix(text, "CN")
		}
		parts[len(parts)-1-i] = text
	}
	return strings.Join(parts, ",")
}

func name(c *x509.Certificate) string { return fmt.Sprintf("%.200q", NameText(c.Subject)) }
