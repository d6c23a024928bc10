package device

import (
	"bytes"
	"errors"
	"reflect"
	"strings"
	"testing"
)

func TestAChangeWithAnOriginAndATwinIsStoredAsDocumented(t *testing.T) {
	want := Change{Twin: []byte(`{"tags":{"a":1}}`), Wanted: Identity{
		DeviceID: "d1", Auth: Auth{Type: AuthSelfSigned, PrimaryThumbprint: "AA"},
		Origin: &Origin{RegistrationID: "r1", GroupID: "g1", Attestation: "x509", Thumbprint: "AA", Issuers: []string{"BB/CC"}},
	}}
	example := documented(t, "change")
	if b, err := want.AppendBinary(nil); err != nil || !bytes.Equal(b, example) {
		t.Errorf("the page has %x\nthe code writes %x, %v", example, b, err)
	}
	var got Change
	if err := got.UnmarshalBinary(example); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v\n got %+v\nwant %+v", err, got, want)
	}
	for n := range example {
		if err := got.UnmarshalBinary(example[:n]); !errors.Is(err, ErrCorrupt) {
			t.Errorf("cut at %d: %v", n, err)
		}
	}
}

func TestAnOriginStaysUntilAnotherReplacesIt(t *testing.T) {
	var current *Identity
	first, second := &Origin{RegistrationID: "r1"}, &Origin{RegistrationID: "r2"}
	for i, step := range []struct{ given, want *Origin }{{nil, nil}, {first, first}, {nil, first}, {second, second}} {
		c := Change{Wanted: Identity{DeviceID: "d1", Auth: Auth{Type: AuthNone}, Origin: step.given}}
		if current != nil {
			c.IfMatch = "*"
		}
		next, err := c.Apply(current, Position{Offset: int64(i), Time: noon})
		if err != nil || next.Origin != step.want {
			t.Fatalf("step %d: origin %+v, %v; want %+v", i, next.Origin, err, step.want)
		}
		current = &next
	}
}

func TestInvalidOriginsAreRefused(t *testing.T) {
	long := strings.Repeat("x", maxOriginText+1)
	for name, origin := range map[string]*Origin{
		"no registration ID": {GroupID: "g"},
		"a long group ID":    {RegistrationID: "r", GroupID: long},
		"a long issuer":      {RegistrationID: "r", Issuers: []string{long}},
		"too many issuers":   {RegistrationID: "r", Issuers: make([]string, MaxOriginIssuers+1)},
	} {
		id := Identity{DeviceID: "d1", Auth: Auth{Type: AuthNone}, Origin: origin}
		if err := id.Validate(); !errors.Is(err, ErrArgument) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
