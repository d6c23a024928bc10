package sas

import (
	"errors"
	"net/url"
	"testing"
)

// Earlier builds signed names with line feeds, so devices may hold such signatures.
func TestASignatureOverLineFeedsIsValidForNothing(t *testing.T) {
	k := testKey(t)
	const name = "d1/x\n\n2099-01-01\n/blob/gemello/exports/devices.txt"
	issued := url.Values{"sv": {version}, "sr": {"b"}, "sp": {"rw"}, "se": {"2030-01-02T04:00:00Z"}}
	signed := serviceText(issued, k.Account, "uploads", name)
	issued.Set("sig", k.sign(signed))
	forged := url.Values{
		"sv": {version}, "sr": {"b"}, "sig": issued["sig"], "se": {"2099-01-01"},
		"sp": {"rw\n\n2030-01-02T04:00:00Z\n/blob/gemello/uploads/d1/x"},
	}
	if serviceText(forged, k.Account, "exports", "devices.txt") != signed {
		t.Fatal("the forged query must have the same signed text")
	}
	if g, err := k.Verify(forged, "exports", []string{"devices.txt"}, from, now); !errors.Is(err, ErrRefused) {
		t.Errorf("the forged query got %+v, %v", g, err)
	}
	if g, err := k.Verify(issued, "uploads", []string{name}, from, now); !errors.Is(err, ErrRefused) {
		t.Errorf("the issued query got %+v, %v", g, err)
	}
}

func TestAmbiguousFieldsAreRefusedEvenIfSigned(t *testing.T) {
	k := testKey(t)
	cases := []url.Values{{"sp": {"r/d"}}, {"sp": {"read it"}}}
	for _, name := range signedFields {
		cases = append(cases, url.Values{name: {"b\nb"}})
	}
	for _, c := range cases {
		q := url.Values{"sv": {version}, "sr": {"c"}, "sp": {"r"}, "se": {"2030-01-03"}}
		for name, v := range c {
			q[name] = v
		}
		q.Set("sig", k.sign(serviceText(q, k.Account, "uploads", "")))
		if g, err := k.Verify(q, "uploads", nil, from, now); !errors.Is(err, ErrRefused) {
			t.Errorf("%q got %+v, %v", c, g, err)
		}
	}
}
