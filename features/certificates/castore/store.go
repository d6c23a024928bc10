package castore

import (
	"context"
	"crypto/x509"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/certificates/authority"
)

// Settings are the hub's settings, as *settings.Settings provides them.
type Settings interface {
	settings.Source
	CatchUpShared(ctx context.Context) error
	Transact(ctx context.Context, change func(values map[string][]byte) ([]settings.Entry, error)) error
}

// Options configure a Store. All fields are required.
type Options struct {
	Settings Settings
	Sealer   *credential.Sealer
	HubName  string // appears in the name of a CA that the hub creates
	// ServerCAs returns the CAs of the server certificates, which must not issue device certificates.
	ServerCAs func() ([]*x509.Certificate, error)
	Now       func() time.Time
}

// CA is a stored CA.
type CA struct {
	*authority.CA
	History
}

// Store holds the hub's CAs for devices. Its methods are safe for concurrent use.
type Store struct {
	o    Options
	view *settings.View[snapshot]
}

type snapshot struct {
	list []CA
	err  error
}

// New returns the CAs of the given settings.
func New(o Options) *Store {
	s := &Store{o: o}
	s.view = settings.NewView(o.Settings, Setting, func(values map[string][]byte, _ snapshot) snapshot {
		list, err := s.load(values[Setting])
		return snapshot{list, err}
	})
	return s
}

func (s *Store) load(value []byte) ([]CA, error) {
	all, err := decode(value)
	if err != nil {
		return nil, err
	}
	list := make([]CA, len(all))
	for i := range all {
		ca, err := all[i].open(s.o.Sealer)
		if err != nil {
			return nil, fmt.Errorf("cannot read the stored CA %s: %w", all[i].ID, err)
		}
		list[i] = CA{ca, all[i].History}
	}
	return list, nil
}

var errNoCA = fmt.Errorf("%w; an admin can create one with \"gemello ca create\"", issuance.ErrNoCA)

// Known returns the CAs as this node knows them, without waiting for the log. The issuing CA is the
// first, and the caller must not modify the list. Without a CA, the error wraps issuance.ErrNoCA.
func (s *Store) Known() ([]CA, error) {
	now := s.view.Get()
	if now.err == nil && len(now.list) == 0 {
		return nil, errNoCA
	}
	return now.list, now.err
}

// List is like [Store.Known], but reflects all changes that any node made before the call.
func (s *Store) List(ctx context.Context) ([]CA, error) {
	if err := s.o.Settings.CatchUpShared(ctx); err != nil {
		return nil, fmt.Errorf("%w: cannot read the CA for devices: %w", device.ErrUnavailable, err)
	}
	return s.Known()
}
