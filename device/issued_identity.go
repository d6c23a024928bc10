package device

import (
	"fmt"
	"slices"
)

// maxFormer is how many ended certificates an identity remembers.
const maxFormer = 3

// end adds certificates to Former, without changing the array that other copies of s share.
func (s *Issued) end(certificates ...Certificate) {
	former := slices.DeleteFunc(slices.Concat(s.Former, certificates), Certificate.IsZero)
	if len(former) > 0 {
		s.Former = former[max(0, len(former)-maxFormer):]
	}
}

// all returns the former, current and pending certificates.
func (s *Issued) all() []Certificate {
	if s == nil {
		return nil
	}
	return slices.Concat(s.Former, s.Certificates())
}

// knows reports whether a thumbprint is that of a former, current or pending certificate.
func (s *Issued) knows(thumbprint string) bool {
	return slices.ContainsFunc(s.all(), func(c Certificate) bool { return c.Thumbprint == thumbprint })
}

// auth returns the authentication that admits exactly the current and the pending certificate.
func (s *Issued) auth() Auth {
	a := Auth{Type: AuthSelfSigned, PrimaryThumbprint: s.InUse().Thumbprint}
	if a.PrimaryThumbprint == "" {
		return Auth{Type: AuthNone}
	}
	if !s.Current.IsZero() {
		a.SecondaryThumbprint = s.Pending.Thumbprint
	}
	return a
}

// keepIssued decides what an ordinary change, which made id, does to the certificates of current.
//
// A client that reads a device, edits it and writes it back sends the thumbprints that it has read. If
// the device has renewed its certificate in between, storing them would lock the device out. So
// thumbprints that the hub has issued mean "leave the certificates alone", whether they are up to date
// or not. Other credentials replace the certificates, but never lift a revocation.
func (id *Identity) keepIssued(current *Identity) error {
	s := current.Issued
	if s == nil {
		return nil
	}
	var issued, foreign bool
	for _, t := range [...]string{id.Auth.PrimaryThumbprint, id.Auth.SecondaryThumbprint} {
		if s.knows(t) {
			issued = true
		} else if t != "" {
			foreign = true
		}
	}
	switch {
	case issued && foreign:
		return fmt.Errorf("%w: the certificates of device %s come from the hub's CA and cannot be combined with another thumbprint; read the device again and leave its thumbprints unchanged, or replace both", ErrArgument, id.DeviceID)
	case issued:
		id.Issued, id.Auth = s, current.Auth
	case s.IsRevoked():
		id.Issued = s
	}
	return nil
}

// Registers reports whether the change, which turns current into next, is the registration of a device
// through provisioning. An update that merely repeats the stored origin and sets no credential is not.
// current is nil for a new device.
func (c *Change) Registers(current, next *Identity) bool {
	return c.Wanted.Origin != nil && c.Wanted.ModuleID == "" && (current == nil || next.Auth.Type != AuthNone)
}
