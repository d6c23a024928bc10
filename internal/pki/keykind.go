package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
)

// keyKind is a kind of key that the hub has a CA and a server certificate with.
type keyKind struct {
	name string
	// Files of the directory. The CAs' certificates share caFile.
	caKeyFile, serverFile, serverKeyFile string
	makeKey                              func() (crypto.Signer, error)
	anew                                 string // what to do with caFile for another CA
}

// kinds are in the order in which a client is shown them. ECDSA is the first: devices in
// the field were given that CA alone. RSA is for firmware that was made for hubs whose
// certificate has such a key, and that takes no other.
var kinds = [...]keyKind{
	{"ECDSA", "ca.key", "server.pem", "server.key", func() (crypto.Signer, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) }, "remove " + caFile},
	{"RSA", "ca-rsa.key", "server-rsa.pem", "server-rsa.key", func() (crypto.Signer, error) { return rsa.GenerateKey(rand.Reader, rsaBits) }, "remove the certificate with an RSA key from " + caFile},
}

// rsaBits is what the smallest devices have the time and the memory for.
const rsaBits = 2048

// find returns the certificate of the kind's CA in the text of caFile: the first of all,
// whatever its key, is the first kind's. The error wraps fs.ErrNotExist when there is none
// of another kind.
func (k *keyKind) find(text []byte) (*x509.Certificate, error) {
	if k == &kinds[0] {
		return parseCertificate(text)
	}
	_, text = pem.Decode(text)
	for {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil {
			return nil, fmt.Errorf("cannot find a CA with a key of type %s%.0w", k.name, fs.ErrNotExist)
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err == nil && c.PublicKeyAlgorithm.String() == k.name {
			return c, nil
		}
	}
}

func parseCertificate(b []byte) (*x509.Certificate, error) {
	block, _ := pem.Decode(b)
	if block == nil || block.Type != "CERTIFICATE" {
		return nil, errors.New("no PEM certificate found")
	}
	return x509.ParseCertificate(block.Bytes)
}

func parseKey(b []byte) (crypto.Signer, error) {
	block, _ := pem.Decode(b)
	if block == nil {
		return nil, errors.New("no PEM private key found")
	}
	k, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, err
	}
	key, ok := k.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("a private key of type %T cannot be used for signing", k)
	}
	return key, nil
}

func encodeKey(key crypto.Signer) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

// EncodeCertificates returns certificates in PEM format.
func EncodeCertificates(certs ...*x509.Certificate) []byte {
	var b []byte
	for _, c := range certs {
		b = append(b, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	return b
}
