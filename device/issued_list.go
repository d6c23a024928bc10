package device

import "time"

// CertificateQuery selects devices with issued certificates, in the order of expiry of [Issued.InUse].
type CertificateQuery struct {
	Before  time.Time // only certificates that expire before this time; zero for all
	Revoked bool      // list the revoked devices instead, in the order of their IDs
	After   string    // the Cursor of the last item of the previous page
	Limit   int       // from 1 to MaxCertificatePage
}

// MaxCertificatePage is the largest page of certificates or of devices with revocations.
const MaxCertificatePage = 1000

// CertificateHolder is an item of the answer to a CertificateQuery.
type CertificateHolder struct {
	Cursor   string
	DeviceID string
	Deleted  bool // the device no longer exists, but its ID is still blocked
	Status   Status
	Issued   Issued // without Former
}

// CertificateCounts counts the devices that have issued certificates.
type CertificateCounts struct {
	CAs     map[string]CACounts // by the ID of the CA
	Revoked int64               // devices that are blocked
}

// Add adds counts to those of a CA. It takes over more.Before.
func (c *CertificateCounts) Add(ca string, more CACounts) {
	sum := c.CAs[ca]
	more.Devices += sum.Devices
	more.Pending += sum.Pending
	for i := range min(len(sum.Before), len(more.Before)) {
		more.Before[i] += sum.Before[i]
	}
	if sum.Last.After(more.Last) {
		more.Last = sum.Last
	}
	c.CAs[ca] = more
}

// CACounts counts the certificates of one CA. Devices and Before count each device once, by [Issued.InUse].
type CACounts struct {
	Devices int64
	// Before has, for each time in the request, the enabled devices whose certificate expires before it.
	Before  []int64
	Pending int64     // unused certificates of devices that also have a current one
	Last    time.Time // no current or pending certificate expires later; may be up to an hour late
}

// RevocationReason is the reason code of an entry in a certificate revocation list (RFC 5280, 5.3.1).
type RevocationReason uint8

// The reasons why the hub lists a certificate.
const (
	ReasonSuperseded RevocationReason = 4 // an operator set other credentials, or the device got many newer certificates
	ReasonDeleted    RevocationReason = 5 // cessationOfOperation
	ReasonDisabled   RevocationReason = 6 // certificateHold; the entry disappears when the device is enabled
	ReasonRevoked    RevocationReason = 9 // privilegeWithdrawn
)

// Revocation is an entry of the certificate revocation list.
type Revocation struct {
	Certificate
	At     time.Time
	Reason RevocationReason
}

// Revocations are the entries of the revocation list for one device ID, which may no longer exist.
type Revocations struct {
	DeviceID string
	Entries  []Revocation
}
