package accounts

import (
	"context"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
)

// ChangeSignIns implements access.Store.
func (s *Store) ChangeSignIns(ctx context.Context, change device.SettingChange, value func() []byte) error {
	return s.o.Settings.Transact(ctx, func(map[string][]byte) ([]settings.Entry, error) {
		sealed, err := s.o.Sealer.Seal(value(), settings.SignIns)
		return []settings.Entry{{Key: settings.SignIns, Value: sealed, Audit: &change}}, err
	})
}

// Audit implements access.Store.
func (s *Store) Audit(ctx context.Context, lines ...device.SettingChange) error {
	return s.o.Settings.Audit(ctx, lines...)
}
