package signers

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/internal/textfile"
)

const minRSABits = 2048

// Keys are the public keys that may sign an image.
type Keys []key

type key struct {
	public      crypto.PublicKey
	fingerprint string
}

// Read returns the keys in a PEM file, which must contain at least one public key or certificate.
func Read(file string) (Keys, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, err
	}
	return Parse(text)
}

// Parse is like [Read], but takes the content of the file.
func Parse(text []byte) (Keys, error) {
	blocks, err := textfile.Blocks(text)
	if err != nil {
		return nil, err
	}
	var keys Keys
	for _, b := range blocks {
		if b.Type == "EC PARAMETERS" { // OpenSSL writes this block in front of some keys.
			continue
		}
		k, err := parseKey(b.Type, b.Bytes)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", b.Line, err)
		}
		keys = append(keys, k)
	}
	if len(keys) == 0 {
		return nil, errors.New("the file contains no public key in PEM format")
	}
	return keys, nil
}

func parseKey(kind string, der []byte) (key, error) {
	public, err := parsePublic(kind, der)
	if err != nil {
		return key{}, err
	}
	switch p := public.(type) {
	case *ecdsa.PublicKey:
	case *rsa.PublicKey:
		if bits := p.N.BitLen(); bits < minRSABits {
			return key{}, fmt.Errorf("the RSA key has %d bits, but at least %d are required", bits, minRSABits)
		}
	default:
		return key{}, errors.New("the key is neither an RSA key nor an ECDSA key")
	}
	info, err := x509.MarshalPKIXPublicKey(public)
	sum := sha256.Sum256(info)
	return key{public, hex.EncodeToString(sum[:])}, err
}

func parsePublic(kind string, der []byte) (crypto.PublicKey, error) {
	switch {
	case kind == "PUBLIC KEY":
		return x509.ParsePKIXPublicKey(der)
	case kind == "RSA PUBLIC KEY":
		return x509.ParsePKCS1PublicKey(der)
	case kind == "CERTIFICATE":
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, err
		}
		return c.PublicKey, nil
	case strings.Contains(kind, "PRIVATE KEY"):
		return nil, errors.New("found a private key, which must not be stored on the hub")
	}
	return nil, fmt.Errorf("found %.40q instead of a public key", kind)
}

// Verify looks for the key that made the signature of a SHA-256 digest. It returns the key's
// fingerprint, which is the SHA-256 of its DER encoding in hexadecimal, or false if no key matches.
func (keys Keys) Verify(digest, signature []byte) (fingerprint string, ok bool) {
	for _, k := range keys {
		switch p := k.public.(type) {
		case *rsa.PublicKey:
			ok = rsa.VerifyPKCS1v15(p, crypto.SHA256, digest, signature) == nil
		case *ecdsa.PublicKey:
			ok = ecdsa.VerifyASN1(p, digest, signature)
		}
		if ok {
			return k.fingerprint, true
		}
	}
	return "", false
}
