package signers

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The files in testdata were written by OpenSSL 3. Each NAME.sig is the output of
// "openssl dgst -sha256 -sign" for the text "firmware", and NAME.pem is the signer's public key.
func read(t testing.TB, names ...string) (content []byte) {
	t.Helper()
	for _, name := range names {
		b, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		content = append(content, b...)
	}
	return content
}

func TestSignaturesOfOpenSSLAreVerified(t *testing.T) {
	digest, other := sha256.Sum256([]byte("firmware")), sha256.Sum256([]byte("malware"))
	keys, err := Parse(read(t, "rsa.pem", "p256.pem", "p384-certificate.pem"))
	if err != nil {
		t.Fatal(err)
	}
	for i, name := range []string{"rsa.sig", "p256.sig", "p384.sig"} {
		signature := read(t, name)
		if signer, ok := keys.Verify(digest[:], signature); !ok || signer != keys[i].fingerprint {
			t.Errorf("%s: signer %q, verified %v", name, signer, ok)
		}
		if _, ok := keys.Verify(other[:], signature); ok {
			t.Errorf("%s is accepted for other content", name)
		}
		if _, ok := keys.Verify(digest[:], signature[:len(signature)-1]); ok {
			t.Errorf("%s is accepted without its last byte", name)
		}
		if _, ok := slices.Delete(slices.Clone(keys), i, i+1).Verify(digest[:], signature); ok {
			t.Errorf("%s is accepted without its key", name)
		}
	}
}

func TestUnusableKeysAreRefused(t *testing.T) {
	block := func(kind string) string { return fmt.Sprintf("-----BEGIN %s-----\nAAAA\n-----END %[1]s-----\n", kind) }
	for text, want := range map[string]string{
		"": "no public key",
		string(read(t, "p256.pem")) + block("EC PRIVATE KEY"): "line 5: found a private key",
		block("PUBLIC KEY"):            "line 1",
		block("X509 CRL"):              "instead of a public key",
		string(read(t, "rsa1024.pem")): "at least 2048",
		string(read(t, "ed25519.pem")): "neither an RSA key nor an ECDSA key",
	} {
		if _, err := Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
