//go:build lives

package lives

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const certificateFile, keyFile = "hub.crt", "hub.key.pem"

func (l *life) path(name string) string { return filepath.Join(l.options.Dir, name) }

// copyDir replaces the folder to with a copy of the folder from. Unlike os.CopyFS, it keeps the permissions.
func (l *life) copyDir(from, to string) {
	l.check(os.RemoveAll(to))
	l.check(filepath.Walk(from, func(name string, info fs.FileInfo, err error) error {
		target := to + strings.TrimPrefix(name, from)
		if err != nil {
			return err
		}
		if info.IsDir() {
			return os.Mkdir(target, info.Mode().Perm())
		}

		content, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		return os.WriteFile(target, content, info.Mode())
	}))
}

// writeCertificate gives the hub a server certificate. The hub's own CA would need RSA keys, which
// take as long to generate as a week of a life.
func (l *life) writeCertificate() {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	l.check(err)
	keyBytes, err := x509.MarshalPKCS8PrivateKey(key)
	l.check(err)
	l.check(os.WriteFile(l.path(keyFile), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyBytes}), 0o600))

	template := &x509.Certificate{DNSNames: []string{hostName}, NotBefore: time.Now().Add(-day), NotAfter: time.Now().AddDate(100, 0, 0)}
	signed, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	l.check(err)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})
	l.check(os.WriteFile(l.path(certificateFile), certificate, 0o600))

	l.fleet.tls = &tls.Config{ServerName: hostName, RootCAs: x509.NewCertPool(), CurvePreferences: []tls.CurveID{tls.X25519}}
	l.fleet.tls.RootCAs.AppendCertsFromPEM(certificate)
}
