package cli

import "fmt"

// DeviceCertificate is the member certificate of a device, and of an audit line's detail.
type DeviceCertificate struct {
	State, Serial, NotAfter, RevokedTime string
	Pending                              *DeviceCertificate
}

// Describe returns the text for gemello device show, which is empty for a device without an issued certificate.
func (c *DeviceCertificate) Describe() string {
	switch {
	case c == nil:
		return ""
	case c.State == "revoked":
		return "revoked at " + c.RevokedTime
	case c.State == "issued":
		return c.SerialAndExpiry() + " (not used yet)"
	case c.Pending != nil:
		return fmt.Sprintf("%s (a renewal until %s is not used yet)", c.SerialAndExpiry(), c.Pending.NotAfter)
	}
	return c.SerialAndExpiry()
}

func (c *DeviceCertificate) SerialAndExpiry() string {
	return fmt.Sprintf("serial %s, valid until %s", c.Serial, c.NotAfter)
}
