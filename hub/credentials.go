package hub

import (
	"time"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/pki"
)

// openCredentials reads what the node shows to its clients and asks of its administrators,
// and makes what is missing in the data directory.
func (e *Env) openCredentials(cfg *config.Config) (err error) {
	if e.AdminToken, err = e.Data.AdminToken(); err != nil {
		return err
	}
	dir, now := e.Data.Join(datadir.PkiDir), e.Clock.Now
	if correct := e.Extension.CertificateTime; correct != nil {
		now = func() time.Time { return correct(e.Clock.Now(), dir) }
	}
	e.Identity, err = pki.Open(pki.Options{
		Dir: dir, Names: cfg.Hostnames, Now: now,
		Cert: cfg.TLS.Cert, Key: cfg.TLS.Key, CA: cfg.TLS.CA, LegacySuites: cfg.TLS.LegacySuites, Logger: e.Logger,
	})
	if err != nil {
		return config.Usagef("tls: %w", err)
	}
	e.TLS = e.Identity.TLSConfig()
	return nil
}
