package castore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/certificates/authority"
)

// MaxCAs limits the issuing and the retired CAs together, so that they fit into one record.
const MaxCAs = 16

// ErrConflict is wrapped by the error for a change that does not fit the CAs that the hub has.
var ErrConflict = errors.New("conflict with the hub's CAs")

// Source is a CA of a company's PKI, as authority.Import reads it. The zero value lets the hub create a CA.
type Source struct{ Certificate, Key string }

// Create stores the hub's first CA.
func (s *Store) Create(ctx context.Context, from Source, by device.Audit) error {
	return s.start(ctx, "create", from, by, func(list []storedCA, next storedCA) ([]storedCA, error) {
		if len(list) > 0 {
			return nil, fmt.Errorf("the hub already has the CA %s for devices; to replace it, run \"gemello ca rotate\"%.0w", list[0].ID, ErrConflict)
		}
		return []storedCA{next}, nil
	})
}

// Rotate retires the issuing CA, and stores a new one. If the new CA has the name and key of a stored
// one, it takes the place of that CA.
func (s *Store) Rotate(ctx context.Context, from Source, by device.Audit) error {
	return s.start(ctx, "rotate", from, by, func(list []storedCA, next storedCA) ([]storedCA, error) {
		switch {
		case len(list) == 0:
			return nil, errNoCA
		case slices.EqualFunc(list[0].Chain, next.Chain, bytes.Equal):
			return nil, fmt.Errorf("the CA %s already issues the hub's certificates; specify a new certificate%.0w", next.ID, ErrConflict)
		}
		list[0].Retired = next.Created
		if list = slices.DeleteFunc(list, func(c storedCA) bool { return c.ID == next.ID }); len(list) >= MaxCAs {
			return nil, fmt.Errorf("the hub already has %d CAs, which is the limit; try again when the certificates of a retired CA have expired%.0w", MaxCAs, ErrConflict)
		}
		return slices.Insert(list, 0, next), nil
	})
}

// start makes a CA, and stores the list that add returns for it.
func (s *Store) start(ctx context.Context, action string, from Source, by device.Audit, add func([]storedCA, storedCA) ([]storedCA, error)) error {
	now := s.o.Now().UTC().Truncate(time.Second)
	ca, err := s.obtain(from, now)
	if err != nil {
		return err
	}
	next, err := seal(ca, History{Imported: from != Source{}, Created: now}, s.o.Sealer)
	if err != nil {
		return err
	}
	audit := &device.SettingChange{Setting: Setting, Action: action, Object: Setting + "/" + next.ID, Audit: by}
	return s.change(ctx, audit, func(list []storedCA) ([]storedCA, error) { return add(list, next) })
}

func (s *Store) obtain(from Source, now time.Time) (*authority.CA, error) {
	if from == (Source{}) {
		return authority.New(s.o.HubName, now)
	}
	ca, err := authority.Import([]byte(from.Certificate), []byte(from.Key), now)
	if err != nil {
		return nil, fmt.Errorf("%w%.0w", err, device.ErrArgument)
	}
	servers, err := s.o.ServerCAs()
	if err != nil {
		return nil, fmt.Errorf("cannot compare the CA with the CA of the server certificates: %w", err)
	}
	for _, c := range servers {
		if authority.HasKey(c, ca.Key.Public()) {
			return nil, fmt.Errorf("this is the CA of the hub's server certificates; devices need a separate CA%.0w", device.ErrArgument)
		}
	}
	return ca, nil
}

// change stores what edit makes of the list, unless the list stays the same. audit may be nil.
func (s *Store) change(ctx context.Context, audit *device.SettingChange, edit func([]storedCA) ([]storedCA, error)) error {
	return s.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		list, err := decode(values[Setting])
		if err != nil {
			return nil, err
		}
		if list, err = edit(list); err != nil {
			return nil, err
		}
		value, err := encode(list)
		if err != nil || bytes.Equal(value, values[Setting]) {
			return nil, err
		}
		return []settings.Entry{{Key: Setting, Value: value, Audit: audit}}, nil
	})
}
