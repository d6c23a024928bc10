package enrollment

import (
	"reflect"
	"testing"
)

func TestAnUpdateInheritsOnlyWhatItLeavesOut(t *testing.T) {
	one, two, three := []byte{1}, []byte{2}, []byte{3}
	a, b := &Certificate{DER: one, SHA1: "A1", SHA256: "A2"}, &Certificate{DER: two, SHA1: "B1", SHA256: "B2"}
	keys := Enrollment{Attestation: SymmetricKey, Primary: one, Secondary: two}
	certificates := Enrollment{Attestation: X509, PrimaryCertificate: a, SecondaryCertificate: b}
	tpm := Enrollment{Attestation: TPM, Primary: one, EndorsementKey: two, StorageRootKey: three}
	custom := Enrollment{Allocation: Custom, Webhook: one}
	for name, c := range map[string]struct{ stored, update, want Enrollment }{
		"the spelling": {Enrollment{ID: "Pump"}, Enrollment{ID: "pump"}, Enrollment{ID: "Pump"}},
		"both keys":    {keys, Enrollment{}, keys},
		"one key":      {keys, Enrollment{Primary: three}, Enrollment{Attestation: SymmetricKey, Primary: three, Secondary: two}},
		"certificates": {certificates, Enrollment{Attestation: X509}, certificates},
		"swapped thumbprints": {certificates, Enrollment{PrimaryCertificate: &Certificate{SHA1: "b1"}, SecondaryCertificate: &Certificate{SHA256: "A2"}},
			Enrollment{Attestation: X509, PrimaryCertificate: b, SecondaryCertificate: a}},
		"a removed certificate": {certificates, Enrollment{PrimaryCertificate: &Certificate{SHA1: "A1"}}, Enrollment{Attestation: X509, PrimaryCertificate: a}},
		"another SHA-256": {certificates, Enrollment{PrimaryCertificate: &Certificate{SHA1: "A1", SHA256: "C2"}},
			Enrollment{Attestation: X509, PrimaryCertificate: &Certificate{SHA1: "A1", SHA256: "C2"}}},
		"the same TPM":     {tpm, Enrollment{EndorsementKey: two}, tpm},
		"another TPM":      {tpm, Enrollment{EndorsementKey: one}, Enrollment{Attestation: TPM, EndorsementKey: one}},
		"from TPM to keys": {tpm, Enrollment{Attestation: SymmetricKey}, Enrollment{Attestation: SymmetricKey}},
		"the webhook":      {custom, Enrollment{Allocation: Custom}, custom},
		"no more webhook":  {custom, Enrollment{Allocation: Hashed}, Enrollment{Allocation: Hashed}},
	} {
		if c.update.Inherit(&c.stored); !reflect.DeepEqual(c.update, c.want) {
			t.Errorf("%s:\n got %+v\nwant %+v", name, c.update, c.want)
		}
	}
}
