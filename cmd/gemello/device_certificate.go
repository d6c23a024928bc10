package main

import (
	"encoding/json"
	"fmt"
)

// deviceCertificate is the member certificate of a device, and of an audit line's detail.
type deviceCertificate struct {
	State, Serial, NotAfter, RevokedTime string
	Pending                              *deviceCertificate
}

// describe returns the text for gemello device show, which is empty for a device without an issued certificate.
func (c *deviceCertificate) describe() string {
	switch {
	case c == nil:
		return ""
	case c.State == "revoked":
		return "revoked at " + c.RevokedTime
	case c.State == "issued":
		return c.serialAndExpiry() + " (not used yet)"
	case c.Pending != nil:
		return fmt.Sprintf("%s (a renewal until %s is not used yet)", c.serialAndExpiry(), c.Pending.NotAfter)
	}
	return c.serialAndExpiry()
}

func (c *deviceCertificate) serialAndExpiry() string {
	return fmt.Sprintf("serial %s, valid until %s", c.Serial, c.NotAfter)
}

// certificateChangeText describes the detail of an audit line about a device's certificates.
func certificateChangeText(detail json.RawMessage) string {
	var change struct {
		Action, Via, Presented, Expired string
		Certificate                     *deviceCertificate
	}
	if json.Unmarshal(detail, &change) != nil {
		return ""
	}
	switch {
	case change.Certificate == nil && change.Presented != "":
		return "first use of the certificate with thumbprint " + change.Presented
	case change.Certificate == nil:
		return change.Action
	case change.Presented != "":
		change.Action = "renew"
	}
	return change.Action + unlessEmpty(" after expiry (expired at %s)", change.Expired) + unlessEmpty(" via %s", change.Via) + ": " + change.Certificate.serialAndExpiry()
}
