package credential

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"fmt"

	"github.com/gemello/gemello/device"
)

// The serial number of every certificate that a hub's CA issues has SerialBytes bytes: SerialMark,
// followed by random ones.
const (
	SerialMark  = "gemo"
	SerialBytes = 20
)

// IssuedByHub reports whether a certificate has the mark of a hub's CA in its serial number. It needs
// no knowledge of the CA, so it also works on an offline gateway. The mark grants nothing: a marked
// certificate is accepted only as the current or pending certificate of its device.
func IssuedByHub(c *x509.Certificate) bool {
	if c == nil || c.SerialNumber == nil {
		return false
	}
	serial := c.SerialNumber.Bytes()
	return len(serial) == SerialBytes && bytes.HasPrefix(serial, []byte(SerialMark))
}

// DescribeIssued returns what an identity stores of a certificate that the CA with the given ID has signed.
func DescribeIssued(c *x509.Certificate, ca string) device.Certificate {
	return device.Certificate{
		Thumbprint: fmt.Sprintf("%X", sha256.Sum256(c.Raw)), Serial: fmt.Sprintf("%X", c.SerialNumber.Bytes()),
		CA: ca, NotAfter: c.NotAfter.UTC(),
	}
}
