package enrollment

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
)

func formatPage(t testing.TB) []byte {
	t.Helper()
	page, err := os.ReadFile("../../docs/internals/formats/provisioning.md")
	if err != nil {
		t.Fatal(err)
	}
	return page
}

// documented returns an example of the format page without its line breaks.
func documented(t testing.TB, name string) []byte {
	t.Helper()
	m := regexp.MustCompile("(?s)```json " + name + "\n(.*?)\n```").FindSubmatch(formatPage(t))
	if m == nil {
		t.Fatalf("no example %s", name)
	}
	return bytes.ReplaceAll(m[1], []byte("\n "), nil)
}

func TestTheStoredFormsAreThoseOfTheFormatPage(t *testing.T) {
	const etag = "0000000000000029"
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	checkStoredForm(t, KindEnrollment, (*Enrollment).Encode, Decode, Enrollment{
		ID: "Pump-1", DeviceID: "d1", Attestation: SymmetricKey, Primary: []byte{1, 2}, Secondary: []byte{3, 4},
		Twin: Twin{Tags: json.RawMessage(`{"site":"a&b"}`)}, Reprovision: Migrate, Allocation: Static, HubName: OwnHub,
		ETag: etag, Created: at, Updated: at,
	})
	checkStoredForm(t, "issuing-enrollment", (*Enrollment).Encode, Decode, Enrollment{
		ID: "plant", Group: true, Attestation: SymmetricKey, Primary: []byte{1, 2}, Secondary: []byte{3, 4},
		Reprovision: Migrate, CertificateSeconds: 7776000, Allocation: Hashed,
	})
	checkStoredForm(t, KindRegistration, (*Registration).Encode, DecodeRegistration, Registration{
		ID: "Pump-1", Group: "pumps", Attestation: SymmetricKey, Operation: "op1", Status: Assigning,
		Attempt: &Attempt{Hub: OwnHub, DeviceID: "Pump-1", Target: &Seen{Absent: true}},
		ETag:    etag, Created: at, Updated: at,
	})
}

var otherVersion = strings.NewReplacer(`"version":1`, `"version":2`, `"version":2`, `"version":3`)

func checkStoredForm[T any](t *testing.T, name string, encode func(*T) ([]byte, error), decode func([]byte) (T, error), want T) {
	t.Helper()
	example := documented(t, name)
	if b, err := encode(&want); err != nil || !bytes.Equal(b, example) {
		t.Errorf("the page has    %s\nthe code writes %s, %v", example, b, err)
	}
	if got, err := decode(example); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v\n got %+v\nwant %+v", err, got, want)
	}
	for _, bad := range []string{"", "null", "{}", string(example[:20]), otherVersion.Replace(string(example))} {
		if _, err := decode([]byte(bad)); !errors.Is(err, device.ErrCorrupt) {
			t.Errorf("%q: %v", bad, err)
		}
	}
}

func TestTheFormatPageNamesEveryMember(t *testing.T) {
	page := string(formatPage(t))
	for _, stored := range []any{Enrollment{}, Twin{}, Certificate{}, Registration{}, Attempt{}, Seen{}} {
		for _, field := range reflect.VisibleFields(reflect.TypeOf(stored)) {
			if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); !strings.Contains(page, "`"+name+"`") {
				t.Errorf("docs/internals/formats/provisioning.md does not describe the member %q of %T", name, stored)
			}
		}
	}
}

func TestARegistrationThatWouldNotFitIntoARecordIsRefused(t *testing.T) {
	r := Registration{ID: "r", ErrorMessage: strings.Repeat("x", maxStored)}
	if _, err := r.Encode(); !errors.Is(err, device.ErrTooLarge) {
		t.Error(err)
	}
}

// A valid enrollment can be stored, and reads back as an enrollment that is stored the same way.
func FuzzStoredEnrollment(f *testing.F) {
	f.Add(documented(f, KindEnrollment))
	f.Add([]byte(`{"version":1,"id":"g","group":true,"attestation":"x509","primaryCertificate":{"der":"AQ==","sha1":"` + sha1Text + `"},"twin":{"desired":{"a":[1]}}}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		e, err := Decode(b)
		if e.SetDefaults(); err != nil || e.Validate() != nil {
			return
		}
		e.ETag, e.Created, e.Updated = "", time.Time{}, time.Time{} // the store sets these
		first, err := e.Encode()
		if err != nil {
			return // a date of a certificate can be out of range
		}
		again, err := Decode(first)
		if err != nil || again.Validate() != nil {
			t.Fatalf("%s: %v, %v", first, err, again.Validate())
		}
		if !again.Twin.IsZero() {
			if second, err := again.Encode(); err != nil || !bytes.Equal(first, second) {
				t.Errorf("stored as %s, and then as %s, %v", first, second, err)
			}
		}
	})
}
