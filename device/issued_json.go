package device

import "time"

// State returns "issued" until the device has used its first certificate, then "active", "renewing"
// while it has an unused second certificate, or "revoked".
func (s *Issued) State() string {
	switch {
	case s.IsRevoked():
		return "revoked"
	case s.Current.IsZero():
		return "issued"
	case s.Pending.IsZero():
		return "active"
	}
	return "renewing"
}

// AppendJSON appends the member certificate of a device or twin. It describes the certificate in use
// at the top level, so that a query can ask for certificate.notAfter.
func (s *Issued) AppendJSON(dst []byte) []byte {
	dst = appendString(append(dst, `{"state":`...), s.State())
	if s.IsRevoked() {
		dst = appendTime(append(dst, `,"revokedTime":`...), s.Revoked)
	}
	if c := s.InUse(); !c.IsZero() {
		dst = c.appendMembers(append(dst, ','))
	}
	if !s.Current.IsZero() && !s.Pending.IsZero() {
		dst = append(s.Pending.appendMembers(append(dst, `,"pending":{`...)), '}')
	}
	return append(dst, '}')
}

func (c Certificate) appendMembers(dst []byte) []byte {
	dst = appendString(append(dst, `"thumbprint":`...), c.Thumbprint)
	dst = appendString(append(dst, `,"serial":`...), c.Serial)
	dst = appendString(append(dst, `,"ca":`...), c.CA)
	return append(c.NotAfter.AppendFormat(append(dst, `,"notAfter":"`...), time.RFC3339), '"')
}
