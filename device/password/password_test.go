package password

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

type zeros struct{}

func (zeros) Read(b []byte) (int, error) { clear(b); return len(b), nil }

func sealerOf(t testing.TB, key byte) *credential.Sealer {
	s, err := credential.NewSealer(bytes.Repeat([]byte{key}, credential.HubKeyBytes), zeros{})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func credentials(members string) string {
	return `{"runtime":{"settings":{"registryCredentials":{"r":{` + members + `}}}}}`
}

var withPasswords = map[string]string{
	"desired properties": credentials(`"username":"u", "password" : "hunter2" ,"address":"a"`),
	"twin patch":         `{"properties":{"desired":` + credentials(`"password":"hunter2"`) + `}}`,
	"layer":              `{"$edgeAgent":{"properties.desired.runtime.settings.registryCredentials.r":{"password":"hunter2"}}}`,
	"layer of one value": `{"properties.desired.runtime.settings.registryCredentials.r.password":"hunter2"}`,
	"name with dots":     `{"settings":{"registryCredentials":{"r.example.com":{"password":"hunter2"}}}}`,
	"list":               `{"settings":{"registryCredentials":[{"password":"hunter2"},{"password":["a","hunter2"]}]}}`,
	"upper case":         credentials(`"Password":"hunter2"`),
	"escaped key":        credentials(`"\u0070assword":"hunter2"`),
	"duplicate":          credentials(`"password":"hunter2","password":"hunter2\"\\é"`),
}

func TestPasswordsAreSealedOnceAndOpenAgain(t *testing.T) {
	s := sealerOf(t, 1)
	for name, document := range withPasswords {
		sealed, err := SealCopy(s, []byte(document))
		if err != nil || bytes.Contains(sealed, []byte("hunter2")) {
			t.Errorf("%s: sealed to %s, %v", name, sealed, err)
		}
		if again, err := Seal(s, sealed); err != nil || !bytes.Equal(again, sealed) {
			t.Errorf("%s: writing it back gave %s, %v", name, again, err)
		}
		if got := Open(s, sealed); string(got) != document {
			t.Errorf("%s: opened to %s", name, got)
		}
		if got := Open(s, []byte(document)); string(got) != document {
			t.Errorf("%s: a plain password became %s", name, got)
		}
		if got := Open(sealerOf(t, 2), sealed); !bytes.Equal(got, sealed) {
			t.Errorf("%s: another key gave %s", name, got)
		}
	}
}

func TestOtherValuesStay(t *testing.T) {
	for _, document := range []string{
		`{"password":"p","settings":{"password":"p"},"registryCredentials":{"r":{"password":"p"}}}`,
		credentials(`"password":null`), credentials(`"password":""`), credentials(`"password":{"$lastUpdated":"x"}`), `null`,
	} {
		if got, err := Seal(sealerOf(t, 1), []byte(document)); err != nil || string(got) != document {
			t.Errorf("%s became %s, %v", document, got, err)
		}
	}
}

func TestSealedBytes(t *testing.T) {
	unbound := []byte(credentials(`"password":"sealed:v1:AVw6pbIAAAAAAAAAAAAAAACOB6voQA3AZVaBRJOrxs4Y9u18X5h3"`))
	if opened := OpenDesired(sealerOf(t, 1), unbound); string(opened) != credentials(`"password":"123456"`) {
		t.Errorf("an unbound password opens to %s", opened)
	}
	got, err := Seal(sealerOf(t, 1), []byte(credentials(`"address":"a","password":"p"`)))
	if want := credentials(`"address":"a","password":"sealed:v1:AVw6pbIAAAAAAAAAAAAAAAB1ohnOvyC-dWm7o_brBx0MxTdJdjUSLdHGU83ImzU0V6w"`); err != nil || string(got) != want {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestAPasswordOpensOnlyForItsRegistry(t *testing.T) {
	s := sealerOf(t, 1)
	alone, ours, theirs := []byte(credentials(`"password":"hunter2"`)), []byte(credentials(`"address":"r.example"`)), []byte(credentials(`"address":"x.example"`))
	for _, others := range [][][]byte{nil, {ours, theirs, ours}} {
		if _, err := Seal(s, alone, others...); !errors.Is(err, ErrNoAddress) {
			t.Errorf("with the documents %s: %v", others, err)
		}
	}
	sealed, err := Seal(s, alone, ours)
	if err != nil {
		t.Fatal(err)
	}
	with := func(members string) string {
		return strings.Replace(string(sealed), `"password"`, members+`"password"`, 1)
	}
	for document, opens := range map[string]bool{
		with(`"address":"r.example",`):             true,
		with(`"Address":"https://R.example/v2/",`): true,
		with(``):                            false,
		with(`"address":"x.example",`):      false,
		with(`"address":"r.example:5000",`): false,
		with(`"Address":"r.example","address":"x.example",`): false,
		with(`"Address":"r.example","address":true,`):        false,
		`{"modules":` + with(`"address":"r.example",`) + `}`: false,
	} {
		if got := OpenDesired(s, []byte(document)); bytes.Contains(got, []byte("hunter2")) != opens {
			t.Errorf("%s opens to %s", document, got)
		}
	}
	moved := []byte(with(`"address":"x.example",`))
	if _, err := Seal(s, moved); !errors.Is(err, device.ErrArgument) || !bytes.Equal(Open(s, moved), moved) {
		t.Errorf("a password beside another address gives %v, and is exported as %s", err, Open(s, moved))
	}
}

func TestBadDocumentsAreRefused(t *testing.T) {
	s := sealerOf(t, 1)
	if _, err := Seal(s, []byte(credentials(`"password":"hunter2",`))); !errors.Is(err, device.ErrFormat) {
		t.Errorf("invalid JSON: %v", err)
	}
	long := func(n int) []byte {
		return []byte(credentials(`"address":"a","password":"` + strings.Repeat("x", n) + `"`))
	}
	if _, err := Seal(s, long(MaxBytes+1)); !errors.Is(err, device.ErrTooLarge) {
		t.Errorf("a long password: %v", err)
	}
	sealed, err := Seal(s, long(MaxBytes))
	if err != nil {
		t.Fatal(err)
	}
	twin := device.NewTwin()
	if _, err := twin.ApplyDesired(sealed, time.Time{}); err != nil {
		t.Errorf("the longest password does not fit into a twin: %v", err)
	}
}

func FuzzSeal(f *testing.F) {
	for _, document := range withPasswords {
		f.Add([]byte(document))
	}
	s := sealerOf(f, 1)
	f.Fuzz(func(t *testing.T, document []byte) {
		sealed, err := Seal(s, document, []byte(credentials(`"address":"a"`)))
		if err != nil {
			return
		}
		if again, err := Seal(s, sealed); err != nil || !bytes.Equal(again, sealed) || !json.Valid(Open(s, sealed)) {
			t.Errorf("%s was sealed to %s and then to %s, %v", document, sealed, again, err)
		}
	})
}
