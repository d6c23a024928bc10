package tpm

import (
	"bytes"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-tpm/tpm2"
)

// rsaKey returns an endorsement key whose modulus repeats one byte. change may alter the key.
func rsaKey(fill byte, size int, change func(*tpm2.TPMTPublic, *tpm2.TPMSRSAParms)) []byte {
	area := tpm2.RSAEKTemplate
	template, _ := area.Parameters.RSADetail()
	parameters := *template
	parameters.KeyBits = tpm2.TPMKeyBits(8 * size)
	area.Unique = tpm2.NewTPMUPublicID(tpm2.TPMAlgRSA, &tpm2.TPM2BPublicKeyRSA{Buffer: bytes.Repeat([]byte{fill}, size)})
	if change != nil {
		change(&area, &parameters)
	}
	area.Parameters = tpm2.NewTPMUPublicParms(tpm2.TPMAlgRSA, &parameters)
	return tpm2.Marshal(tpm2.New2B(area))
}

// eccKey returns a storage root key with the given point.
func eccKey(curve tpm2.TPMECCCurve, x, y []byte) []byte {
	area := tpm2.ECCSRKTemplate
	template, _ := area.Parameters.ECCDetail()
	parameters := *template
	parameters.CurveID = curve
	area.Parameters = tpm2.NewTPMUPublicParms(tpm2.TPMAlgECC, &parameters)
	area.Unique = tpm2.NewTPMUPublicID(tpm2.TPMAlgECC, &tpm2.TPMSECCPoint{X: tpm2.TPM2BECCParameter{Buffer: x}, Y: tpm2.TPM2BECCParameter{Buffer: y}})
	return tpm2.Marshal(tpm2.New2B(area))
}

var (
	goodRSA      = rsaKey(0xC1, 256, nil)
	baseX, baseY = elliptic.P256().Params().Gx.Bytes(), elliptic.P256().Params().Gy.Bytes()
	goodECC      = eccKey(tpm2.TPMECCNistP256, baseX, baseY)
)

func TestUnusableKeysGetAClearError(t *testing.T) {
	area := func(change func(*tpm2.TPMTPublic)) []byte {
		return rsaKey(0xC1, 256, func(a *tpm2.TPMTPublic, _ *tpm2.TPMSRSAParms) { change(a) })
	}
	parameters := func(change func(*tpm2.TPMSRSAParms)) []byte {
		return rsaKey(0xC1, 256, func(_ *tpm2.TPMTPublic, p *tpm2.TPMSRSAParms) { change(p) })
	}
	hmacArea, _ := hmacKey(make([]byte, 32), []byte("secret"))
	for _, tc := range []struct {
		key   []byte
		words string
	}{
		{nil, "empty"},
		{[]byte{0}, "TPM2B_PUBLIC"},
		{[]byte("-----BEGIN PUBLIC KEY-----"), "TPM2B_PUBLIC"},
		{goodRSA[2:], "does not begin with its length"},
		{sized(goodRSA[2:100]), "malformed"},
		{sized(slices.Concat(goodRSA[2:], []byte{0})), "malformed"},
		{rsaKey(0xC1, 4096, nil), "the limit is 1024"},
		{rsaKey(0xC1, 128, nil), "has 1024 bits"},
		{rsaKey(0xC2, 256, nil), "modulus"},
		{rsaKey(0, 256, nil), "modulus"},
		{parameters(func(p *tpm2.TPMSRSAParms) { p.KeyBits = 4096 }), "modulus"},
		{parameters(func(p *tpm2.TPMSRSAParms) { p.Exponent = 1 }), "exponent 1;"},
		{parameters(func(p *tpm2.TPMSRSAParms) { p.Exponent = 1<<32 - 1 }), "exponent 4294967295"},
		{parameters(func(p *tpm2.TPMSRSAParms) { p.Scheme.Scheme = tpm2.TPMAlgRSAES }), "scheme"},
		{parameters(func(p *tpm2.TPMSRSAParms) { p.Symmetric = tpm2.TPMTSymDefObject{Algorithm: tpm2.TPMAlgNull} }), "AES"},
		{parameters(func(p *tpm2.TPMSRSAParms) {
			p.Symmetric.KeyBits = tpm2.NewTPMUSymKeyBits(tpm2.TPMAlgAES, tpm2.TPMKeyBits(65535))
		}), "AES"},
		{area(func(a *tpm2.TPMTPublic) { a.NameAlg = tpm2.TPMAlgSHA1 }), "name algorithm"},
		{area(func(a *tpm2.TPMTPublic) { a.ObjectAttributes.FixedTPM = false }), "attributes"},
		{area(func(a *tpm2.TPMTPublic) { a.ObjectAttributes.Restricted = false }), "attributes"},
		{tpm2.Marshal(tpm2.New2B(hmacArea)), "RSA or ECC"},
		{eccKey(tpm2.TPMECCBNP256, baseX, baseY), "NIST"},
		{eccKey(tpm2.TPMECCNistP256, baseX, baseX), "not a point"},
		{eccKey(tpm2.TPMECCNistP256, nil, nil), "not a point"},
		{eccKey(tpm2.TPMECCNistP256, bytes.Repeat([]byte{1}, 400), baseY), "not a point"},
	} {
		if err := CheckKey(tc.key); !errors.Is(err, ErrKey) || !strings.Contains(err.Error(), tc.words) {
			t.Errorf("key %.40x: got %v, want %q", tc.key, err, tc.words)
		}
		if _, err := Wrap(rand.Reader, goodRSA, tc.key, []byte("secret")); !errors.Is(err, ErrKey) || !strings.HasPrefix(err.Error(), "storage root key") {
			t.Errorf("wrapping for the key %.40x: got %v", tc.key, err)
		}
	}
}

func TestSameKeyComparesTheKeyAndNotItsAttributes(t *testing.T) {
	spelledOut := rsaKey(0xC1, 256, func(a *tpm2.TPMTPublic, p *tpm2.TPMSRSAParms) { a.ObjectAttributes.NoDA, p.Exponent = true, 65537 })
	for i, tc := range []struct {
		a, b []byte
		want bool
	}{
		{goodRSA, goodRSA, true}, {goodECC, goodECC, true}, {goodRSA, spelledOut, true},
		{goodRSA, rsaKey(0xC3, 256, nil), false}, {goodRSA, goodECC, false}, {goodECC, goodRSA, false}, {goodRSA, nil, false}, {nil, nil, false},
	} {
		if got := SameKey(tc.a, tc.b); got != tc.want {
			t.Errorf("case %d: got %v, want %v", i, got, tc.want)
		}
	}
}

func TestWrapFailsWithoutASecretOrRandomness(t *testing.T) {
	if _, err := Wrap(rand.Reader, goodRSA, goodRSA, nil); err == nil {
		t.Error("an empty secret was wrapped")
	}
	broken := errors.New("broken")
	if _, err := Wrap(iotest.ErrReader(broken), goodRSA, goodRSA, []byte("secret")); !errors.Is(err, broken) {
		t.Errorf("got %v", err)
	}
}

// fields splits an activation blob into its six fields.
func fields(t *testing.T, blob []byte) (all [6][]byte) {
	t.Helper()
	for i := range all {
		size := 2 + int(binary.BigEndian.Uint16(blob))
		all[i], blob = blob[2:size], blob[size:]
	}
	if len(blob) > 0 {
		t.Fatalf("the blob has %d bytes after its last field", len(blob))
	}
	return all
}

// AMQP sends a blob in two SASL frames, and the C SDK reads frames of at most 512 bytes.
func TestABlobForTheKeysOfTheSDKsFitsIntoTwoSASLFrames(t *testing.T) {
	blob, err := Wrap(rand.Reader, goodRSA, goodRSA, make([]byte, 64))
	if err != nil || len(blob) > 2*470 {
		t.Errorf("the blob has %d bytes, error %v", len(blob), err)
	}
}

// FuzzKeys checks that a key is either refused with ErrKey, or can be used for a blob.
func FuzzKeys(f *testing.F) {
	f.Add(goodRSA[2:], true)
	f.Add(goodECC[2:], true)
	f.Add(rsaKey(0xC1, 512, nil), false)
	f.Fuzz(func(t *testing.T, key []byte, addSize bool) {
		if addSize {
			key = sized(key)
		}
		if err := CheckKey(key); err != nil {
			if !errors.Is(err, ErrKey) || SameKey(key, key) {
				t.Fatalf("got %v, and SameKey is %v", err, SameKey(key, key))
			}
			return
		}
		blob, err := Wrap(rand.Reader, key, key, []byte("secret"))
		if err != nil || !SameKey(key, key) {
			t.Fatalf("the key has passed the check, but Wrap returns %v and SameKey %v", err, SameKey(key, key))
		}
		fields(t, blob)
	})
}
