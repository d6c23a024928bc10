package authority

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/internal/textfile"
)

const (
	minRSABits = 2048
	// maxRSABits is the largest key that Go's TLS accepts. It also limits the cost of a signature check.
	maxRSABits     = 8192
	minRSAExponent = 65537
	minCurveBits   = 256

	goodKeys = "use ECDSA with P-256, P-384 or P-521, Ed25519, or RSA with 2048 to 8192 bits"
)

// checkKey returns an error if a key is weak, or if TLS clients cannot sign in with such a key.
func checkKey(key crypto.PublicKey) error {
	switch k := key.(type) {
	case ed25519.PublicKey:
	case *ecdsa.PublicKey:
		if curve := k.Params(); curve.BitSize < minCurveBits {
			return fmt.Errorf("the key's curve %s is too weak; %s", curve.Name, goodKeys)
		}
	case *rsa.PublicKey:
		switch bits := k.N.BitLen(); {
		case bits < minRSABits:
			return fmt.Errorf("the RSA key of %d bits is too weak; %s", bits, goodKeys)
		case bits > maxRSABits:
			return fmt.Errorf("the RSA key of %d bits is too large; %s", bits, goodKeys)
		case k.E < minRSAExponent:
			return fmt.Errorf("the RSA key's exponent %d is too weak; generate a key with the exponent %d", k.E, minRSAExponent)
		}
	default:
		return errors.New("the type of the key is not supported; " + goodKeys)
	}
	return nil
}

// parsePrivateKey returns the only private key of a PEM text, and ignores other blocks.
func parsePrivateKey(text []byte) (crypto.Signer, error) {
	blocks, err := textfile.Blocks(text)
	if err != nil {
		return nil, err
	}
	var found crypto.Signer
	for _, b := range blocks {
		switch {
		case !strings.HasSuffix(b.Type, "PRIVATE KEY"):
		case b.Type == "ENCRYPTED PRIVATE KEY" || strings.Contains(b.Headers["Proc-Type"], "ENCRYPTED"):
			return nil, errors.New("the private key is protected by a password; remove the password with: openssl pkey -in FILE -out FILE.key")
		case found != nil:
			return nil, errors.New("the file contains more than one private key; keep only the key of the CA")
		default:
			if found, err = ParseKey(b.Bytes); err != nil {
				return nil, fmt.Errorf("line %d: %w", b.Line, err)
			}
		}
	}
	if found == nil {
		return nil, errors.New("the file contains no private key in PEM format; specify the CA's key with --key")
	}
	return found, nil
}

// ParseKey reads a private key in DER, in the format PKCS #8, PKCS #1 or SEC 1.
func ParseKey(der []byte) (crypto.Signer, error) {
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		if signer, ok := key.(crypto.Signer); ok {
			return signer, nil
		}
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key, nil
	}
	return nil, errors.New("the private key is damaged, or its format or type is not supported; " + goodKeys)
}

// HasKey reports whether a certificate is for the given public key.
func HasKey(c *x509.Certificate, key crypto.PublicKey) bool {
	k, ok := key.(interface{ Equal(crypto.PublicKey) bool })
	return ok && k.Equal(c.PublicKey)
}
