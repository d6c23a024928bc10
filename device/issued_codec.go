package device

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Versions of the stored forms (docs/internals/formats/device-certificates.md).
const (
	issuedFormat      = 1
	revocationsFormat = 1
)

// Limits of what describes a certificate.
const (
	thumbprintDigits = 64
	maxSerialDigits  = 40
	maxCAID          = 64           // bytes
	maxNotAfter      = 253402300799 // Unix seconds at the end of the year 9999, the last that X.509 can express
)

func (c Certificate) valid() bool {
	isHex := func(s string) bool { return s != "" && len(s)%2 == 0 && strings.Trim(s, "0123456789ABCDEF") == "" }
	return len(c.Thumbprint) == thumbprintDigits && isHex(c.Thumbprint) && len(c.Serial) <= maxSerialDigits && isHex(c.Serial) &&
		c.CA != "" && len(c.CA) <= maxCAID && c.NotAfter.Unix() > 0 && c.NotAfter.Unix() <= maxNotAfter && c.NotAfter.Nanosecond() == 0
}

func (s *Issued) valid() bool {
	return len(s.Former) <= maxFormer && s.Validity >= 0 && !slices.ContainsFunc(s.all(), func(c Certificate) bool { return !c.valid() })
}

// append writes a valid or zero certificate. Hex digits are stored as bytes, which halves their size.
func (c Certificate) append(dst []byte) []byte {
	thumbprint, _ := hex.DecodeString(c.Thumbprint)
	if dst = appendBytes(dst, thumbprint); len(thumbprint) == 0 {
		return dst
	}
	serial, _ := hex.DecodeString(c.Serial)
	return binary.AppendUvarint(appendText(appendBytes(dst, serial), c.CA), uint64(c.NotAfter.Unix()))
}

func (d *decoder) certificate() Certificate {
	thumbprint := d.string()
	if thumbprint == "" {
		return Certificate{}
	}
	c := Certificate{
		Thumbprint: fmt.Sprintf("%X", thumbprint), Serial: fmt.Sprintf("%X", d.string()), CA: d.string(),
		NotAfter: time.Unix(d.positive(), 0).UTC(),
	}
	if !c.valid() {
		d.fail()
	}
	return c
}

func (s *Issued) append(dst []byte) []byte {
	dst = s.Pending.append(s.Current.append(append(dst, issuedFormat)))
	dst = append(dst, byte(len(s.Former)))
	for _, c := range s.Former {
		dst = c.append(dst)
	}
	return binary.AppendUvarint(binary.AppendUvarint(dst, uint64(s.Validity)), uint64(ticks(s.Revoked)))
}

func (d *decoder) issued() *Issued {
	version := d.byte()
	s := &Issued{Current: d.certificate(), Pending: d.certificate()}
	n := d.byte()
	if version != issuedFormat || n > maxFormer {
		d.fail()
		return nil
	}
	for range n {
		s.Former = append(s.Former, d.certificate())
	}
	s.Validity, s.Revoked = time.Duration(d.positive()), d.time()
	return s
}

// Encode returns the stored form of the entries, or nil if there are none.
func (r *Revocations) Encode() []byte {
	if len(r.Entries) == 0 {
		return nil
	}
	b := []byte{revocationsFormat}
	for _, e := range r.Entries {
		b = binary.AppendUvarint(append(e.append(b), byte(e.Reason)), uint64(ticks(e.At)))
	}
	return b
}

// DecodeRevocations reads what Encode wrote. The error wraps ErrCorrupt.
func DecodeRevocations(deviceID string, stored []byte) (Revocations, error) {
	r := Revocations{DeviceID: deviceID}
	if stored == nil {
		return r, nil
	}
	d := decoder{in: string(stored)}
	version := d.byte()
	for d.in != "" && len(r.Entries) < maxRevocations {
		e := Revocation{Certificate: d.certificate(), Reason: RevocationReason(d.byte()), At: d.time()}
		if r.Entries = append(r.Entries, e); e.IsZero() {
			d.fail()
		}
	}
	if d.bad || d.in != "" || version != revocationsFormat || len(r.Entries) == 0 {
		return Revocations{}, fmt.Errorf("cannot decode the stored list of the revoked certificates of device %s: %w", deviceID, ErrCorrupt)
	}
	return r, nil
}
