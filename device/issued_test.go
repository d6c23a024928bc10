package device

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"
)

// certificate returns a certificate that is named by a hex digit.
func certificate(name string, notAfter time.Time) Certificate {
	return Certificate{Thumbprint: thumbprint(name), Serial: name + name, CA: "c1", NotAfter: notAfter}
}

func thumbprint(name string) string { return strings.Repeat(name, thumbprintDigits) }

// holder is a device that goes through changes, with its entries of the revocation list.
type holder struct {
	id   *Identity
	list Revocations
	at   Position
}

// do applies a step such as "issue B A" (issue B to a device that presents A), or "put A B" (an update
// with these thumbprints).
func (h *holder) do(step string) error {
	words := append(strings.Fields(step), "", "")
	h.at.Offset++
	update := Change{Wanted: *h.id, IfMatch: "*"}
	c := CertificateChange{DeviceID: "d1", Generation: h.id.GenerationID, Action: CertificateAction(words[0])}
	apply := update.Apply
	switch words[0] {
	case "issue":
		c.New, c.Presented, apply = certificate(words[1], h.at.Time.Add(time.Hour)), thumbprint(words[2]), c.Apply
	case "use", "revoke", "lift":
		c.Presented, apply = thumbprint(words[1]), c.Apply
	case "put":
		update.Wanted.Auth = Auth{Type: AuthSelfSigned, PrimaryThumbprint: strings.ToLower(thumbprint(words[1])), SecondaryThumbprint: thumbprint(words[2])}
	case "keys":
		update.Wanted.Auth = sas("d1").Auth
	case "register":
		update.Wanted.Auth, update.Wanted.Origin = sas("d1").Auth, &Origin{RegistrationID: "d1"}
	case "disable":
		update.Wanted.Status = Disabled
	case "enable":
		update.Wanted.Status = Enabled
	case "delete":
		h.list.Follow(h.id, nil, h.at.Time)
		return nil
	case "wait":
		d, err := time.ParseDuration(words[1])
		h.at.Time = h.at.Time.Add(d)
		return err
	}
	next, err := apply(h.id, h.at)
	if err == nil {
		h.list.Follow(h.id, &next, h.at.Time)
		h.id = &next
	}
	return err
}

// String returns the authentication, the state, and each revoked certificate with its reason code.
func (h *holder) String() string {
	a := h.id.Auth
	text := fmt.Sprintf("%s %.1s%.1s", a.Type, a.PrimaryThumbprint, a.SecondaryThumbprint)
	if s := h.id.Issued; s != nil {
		text += " " + s.State()
	}
	for _, e := range h.list.Entries {
		text += fmt.Sprintf(" %.1s:%d", e.Serial, e.Reason)
	}
	return strings.Join(strings.Fields(text), " ")
}

func newHolder(t *testing.T) *holder {
	t.Helper()
	id, err := (&Change{Wanted: sas("d1")}).Apply(nil, pos1)
	if err != nil {
		t.Fatal(err)
	}
	return &holder{id: &id, at: pos1}
}

func TestLifeOfIssuedCertificates(t *testing.T) {
	const renewing = "issue A, use A, issue B A, "
	for _, tt := range []struct {
		name, steps, want string
		refused           error // of the last step
	}{
		{"the first certificate replaces the keys", "issue A", "selfSigned A issued", nil},
		{"both work during a renewal", renewing + "use A", "selfSigned AB renewing", nil},
		{"the old one ends when the new one is used", renewing + "use B, use A", "selfSigned B active", ErrCertificate},
		{"a repeated request replaces the unused one", renewing + "issue C A, use B", "selfSigned AC renewing", ErrCertificate},
		{"renewing with the new one uses it", renewing + "issue C B", "selfSigned BC renewing", nil},
		{"a record that comes twice", renewing + "issue B A, use B, issue B A, use B", "selfSigned B active", nil},
		{"a record that comes again later", renewing + "issue C A, issue B A", "selfSigned AC renewing", ErrCertificate},
		{"within the grace period", "issue A, wait 721h, issue B A", "selfSigned AB renewing", nil},
		{"after the grace period", "issue A, wait 721h1s, issue B A", "selfSigned A issued", ErrCertificate},
		{"a loop of renewals", renewing + "issue C B, issue D C, issue E D, use E", "selfSigned E active A:4", nil},
		{"an update from before the renewal", renewing + "use B, put A", "selfSigned B active", nil},
		{"an update from before a repeated request", renewing + "issue C A, put A B", "selfSigned AC renewing", nil},
		{"an update that adds a thumbprint", renewing + "put A F", "selfSigned AB renewing", ErrArgument},
		{"other thumbprints", renewing + "put F", "selfSigned F A:4 B:4", nil},
		{"keys", renewing + "keys", "sas A:4 B:4", nil},
		{"disabling", renewing + "disable, issue C A", "selfSigned AB renewing A:6 B:6", ErrCertificate},
		{"enabling", renewing + "disable, enable", "selfSigned AB renewing", nil},
		{"deleting", renewing + "use B, disable, delete", "selfSigned B active A:5 B:5", nil},
		{"an expired former certificate is not listed", renewing + "use B, wait 2h, revoke", "none revoked B:9", nil},
		{"revoking", renewing + "revoke, revoke, issue C A", "none revoked A:9 B:9", ErrRevoked},
		{"an update from before the revocation", renewing + "revoke, put A B", "none revoked A:9 B:9", nil},
		{"updates of a revoked device", renewing + "revoke, disable, enable, put F, keys, issue C", "sas revoked A:9 B:9", ErrRevoked},
		{"registering a revoked device", "register, issue A, revoke, disable, register", "none revoked A:9", ErrRevoked},
		{"lifting", renewing + "revoke, lift, issue C, use A", "selfSigned C issued A:9 B:9", ErrCertificate},
		{"lifting without a revocation", renewing + "lift", "selfSigned AB renewing", nil},
		{"revoking without a certificate", "revoke", "sas", ErrArgument},
		{"outdated entries", "issue A, revoke, wait 722h, lift", "none", nil},
	} {
		h := newHolder(t)
		var err error
		for step := range strings.SplitSeq(tt.steps, ", ") {
			if err != nil {
				t.Fatalf("%s: before %q: %v", tt.name, step, err)
			}
			before, stored := h.id, h.id.mustEncode()
			if err = h.do(step); !bytes.Equal(before.mustEncode(), stored) {
				t.Errorf("%s: %q modified the previous identity", tt.name, step)
			}
			var again Identity
			if err := again.UnmarshalBinary(h.id.mustEncode()); err != nil || !reflect.DeepEqual(again.Issued, h.id.Issued) {
				t.Errorf("%s: %+v is read as %+v, %v", tt.name, h.id.Issued, again.Issued, err)
			}
		}
		if h.String() != tt.want || !errors.Is(err, tt.refused) {
			t.Errorf("%s: %s, %v; want %s, %v", tt.name, h, err, tt.want, tt.refused)
		}
	}
}

func (id *Identity) mustEncode() []byte {
	b, _ := id.AppendBinary(nil) // which never fails
	return b
}

func TestAnIssueIsForOneGenerationAndEtag(t *testing.T) {
	h := newHolder(t)
	c := CertificateChange{DeviceID: "d1", Action: CertificateIssue, Generation: "earlier", New: certificate("A", noon)}
	if _, err := c.Apply(h.id, pos2); !errors.Is(err, ErrCertificate) {
		t.Errorf("another generation: %v", err)
	}
	c.Generation, c.IfMatch = h.id.GenerationID, h.id.ETag
	if err := h.do("issue B"); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Apply(h.id, pos2); !errors.Is(err, ErrPrecondition) {
		t.Errorf("a delayed request: %v", err)
	}
}

func TestRevocationsOfADeviceAreBounded(t *testing.T) {
	var list Revocations
	list.add(Revocation{certificate("A", noon), noon, ReasonRevoked})
	for i := range 2 * maxRevocations {
		list.add(Revocation{Certificate{Thumbprint: fmt.Sprint(i)}, noon, ReasonSuperseded})
	}
	if len(list.Entries) != maxRevocations || list.Entries[0].Reason != ReasonRevoked {
		t.Errorf("%d entries, the first is %+v", len(list.Entries), list.Entries[0])
	}
}

func TestExamplesOfTheCertificatesPage(t *testing.T) {
	const file = "device-certificates.md"
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	id := Identity{DeviceID: "d1", GenerationID: "g1", Auth: Auth{Type: AuthNone}, Issued: &Issued{Current: certificate("A", at), Validity: 10 * time.Second}}
	list := Revocations{"d1", []Revocation{{certificate("A", at), at, ReasonRevoked}}}
	for name, got := range map[string][]byte{"issued": id.mustEncode(), "revocations": list.Encode()} {
		if want := documentedIn(t, file, name); !bytes.Equal(got, want) {
			t.Errorf("%s: the page has %x\nthe code writes %x", name, want, got)
		}
	}
	page, err := os.ReadFile("../docs/internals/formats/" + file)
	if err != nil {
		t.Fatal(err)
	}
	want := bytes.ReplaceAll(regexp.MustCompile("(?s)```json change\n(.*?)\n```").FindSubmatch(page)[1], []byte("\n "), nil)
	c, err := DecodeCertificateChange("d1", want)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := c.Encode(); errors.Join(err, c.Validate()) != nil || !bytes.Equal(got, want) {
		t.Errorf("the page has %s\nthe code writes %s, %v", want, got, err)
	}
}

func FuzzDecodeRevocations(f *testing.F) {
	f.Add(documentedIn(f, "device-certificates.md", "revocations"))
	f.Fuzz(func(t *testing.T, stored []byte) {
		if list, err := DecodeRevocations("d1", stored); err == nil && !bytes.Equal(list.Encode(), stored) {
			t.Errorf("%x is written again as %x", stored, list.Encode())
		}
	})
}
