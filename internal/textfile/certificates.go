package textfile

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
)

// Certificates reads all certificates of a PEM file; keys and lists in it are left out.
func Certificates(b []byte) ([]*x509.Certificate, error) {
	blocks, err := Blocks(b)
	if err != nil {
		return nil, err
	}
	var certs []*x509.Certificate
	for i := range blocks {
		if err := blocks[i].normalize(); err != nil {
			return nil, err
		}
		if blocks[i].Type != certificate {
			continue
		}
		c, err := x509.ParseCertificate(blocks[i].Bytes)
		if err != nil {
			return nil, fmt.Errorf("line %d: cannot parse the certificate that starts here: %w", blocks[i].Line, err)
		}
		certs = append(certs, c)
	}
	return certs, nil
}

const certificate = "CERTIFICATE"

// normalize gives a certificate the name that Go looks for, and refuses forms of one that
// would be passed over.
func (b *Block) normalize() error {
	convert := ""
	switch b.Type {
	case "X509 CERTIFICATE":
		b.Type = certificate
	case "TRUSTED CERTIFICATE":
		convert = "openssl x509 -in FILE -out FILE.pem"
	case "PKCS7":
		convert = "openssl pkcs7 -print_certs -in FILE -out FILE.pem"
	}
	if convert != "" {
		return fmt.Errorf("line %d: the PEM type %s is not supported; convert the file with: %s", b.Line, b.Type, convert)
	}
	return nil
}

// Pool reads the certificates that are to be trusted: one at least, and all of them.
func Pool(b []byte) (*x509.CertPool, error) {
	certs, err := Certificates(b)
	if err != nil {
		return nil, err
	}
	if len(certs) == 0 {
		return nil, errors.New("the file contains no PEM certificate")
	}
	pool := x509.NewCertPool()
	for _, c := range certs {
		pool.AddCert(c)
	}
	return pool, nil
}

// LoadPool is Pool for a file. The error names it.
func LoadPool(name string) (*x509.CertPool, error) {
	b, err := Read(name)
	if err != nil {
		return nil, err
	}
	pool, err := Pool(b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return pool, nil
}

// LoadKeyPair reads a certificate with its chain, and its key, which may be in the same
// file. The error names the file that is wrong.
func LoadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	var texts [2][]byte
	for i, name := range []string{certFile, keyFile} {
		b, err := Read(name)
		if err != nil {
			return tls.Certificate{}, err
		}
		blocks, err := Blocks(b)
		if err != nil {
			return tls.Certificate{}, fmt.Errorf("%s: %w", name, err)
		}
		for j := range blocks {
			if err := blocks[j].normalize(); err != nil {
				return tls.Certificate{}, fmt.Errorf("%s: %w", name, err)
			}
			if i == 1 && (blocks[j].Type == "ENCRYPTED PRIVATE KEY" || strings.Contains(blocks[j].Headers["Proc-Type"], "ENCRYPTED")) {
				return tls.Certificate{}, fmt.Errorf("%s: line %d: the private key is protected by a password; remove the password with: openssl pkey -in FILE -out FILE.key", name, blocks[j].Line)
			}
			texts[i] = append(texts[i], pem.EncodeToMemory(&blocks[j].Block)...)
		}
	}
	return tls.X509KeyPair(texts[0], texts[1])
}
