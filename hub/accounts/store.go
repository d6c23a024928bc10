package accounts

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/users"
)

// Options configure a Store. All fields are required.
type Options struct {
	Settings *settings.Settings
	Sealer   *credential.Sealer
	// LogUsers returns the names of the log's own users, which a user of the hub cannot have.
	LogUsers func(context.Context) []string
	Logger   *slog.Logger
}

// Store keeps users and sign-ins in the hub's settings. Its methods are safe for concurrent use.
type Store struct {
	o Options

	mu        sync.Mutex // guards the following
	directory *users.Directory
	version   uint64 // of the settings that directory was built from
	signIns   []byte // decrypted
	written   uint64 // the version in which signIns was written
}

var _ access.Store = (*Store)(nil)

// New returns a Store.
func New(o Options) *Store { return &Store{o: o} }

// Users implements access.Store. It leaves out the accounts that it cannot verify.
func (s *Store) Users() *users.Directory {
	s.mu.Lock()
	defer s.mu.Unlock()
	version := s.o.Settings.Version()
	if s.directory != nil && version == s.version {
		return s.directory
	}
	var accounts []users.Account
	for key, value := range s.o.Settings.Snapshot() {
		if !strings.HasPrefix(key, users.SettingPrefix) {
			continue
		}
		a, err := open(s.o.Sealer, key, value)
		if err == nil {
			accounts = append(accounts, a)
		} else if s.o.Settings.Written(key) > s.version {
			s.o.Logger.Error("ignoring a stored user; delete the user and create it again", "setting", key, "err", err)
		}
	}
	s.directory, s.version = users.NewDirectory(accounts), version
	return s.directory
}

// CreateUser implements access.Store.
func (s *Store) CreateUser(ctx context.Context, a users.Account, by device.Audit) error {
	sameName := func(name string) bool { return strings.EqualFold(name, a.Name) }
	if slices.ContainsFunc(s.o.LogUsers(ctx), sameName) {
		return fmt.Errorf("%w: the user name %q is reserved, because the log has a user with that name for Kafka clients; choose another name", device.ErrArgument, a.Name)
	}
	value, err := seal(s.o.Sealer, a)
	if err != nil {
		return err
	}
	change := auditedRights("create", a.User, by)
	return s.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		count := 0
		for key := range values {
			name, isUser := strings.CutPrefix(key, users.SettingPrefix)
			if !isUser {
				continue
			}
			if count++; sameName(name) {
				return nil, fmt.Errorf("%w: user %q already exists; to get a new secret, run gemello user rotate, and to change the rights, run gemello user update", rest.ErrConflict, name)
			}
		}
		if count >= users.MaxUsers {
			return nil, fmt.Errorf("the hub has reached its limit of %d users; delete a user first%.0w", users.MaxUsers, rest.ErrConflict)
		}
		return []settings.Entry{{Key: users.SettingPrefix + a.Name, Value: value, Audit: change}}, nil
	})
}

// UpdateUser implements access.Store.
func (s *Store) UpdateUser(ctx context.Context, name string, change func(users.User) (users.User, error), by device.Audit) (a users.Account, err error) {
	key := users.SettingPrefix + name
	err = s.o.Settings.Transact(ctx, func(values map[string][]byte) (_ []settings.Entry, err error) {
		if values[key] == nil {
			return nil, access.NoUser(name)
		}
		if a, err = open(s.o.Sealer, key, values[key]); err != nil {
			return nil, err
		}
		if a.User, err = change(a.User); err != nil {
			return nil, err
		}
		value, err := seal(s.o.Sealer, a)
		return []settings.Entry{{Key: key, Value: value, Audit: auditedRights("update", a.User, by)}}, err
	})
	return a, err
}

// RotateUser implements access.Store.
func (s *Store) RotateUser(ctx context.Context, name string, c users.Credentials, at time.Time, by device.Audit) (a users.Account, err error) {
	err = s.change(ctx, "rotate", name, by, func(key string, old []byte) ([]byte, error) {
		var err error
		if a, err = open(s.o.Sealer, key, old); err != nil {
			return nil, err
		}
		a.Credentials, a.Rotated = c, at
		return seal(s.o.Sealer, a)
	})
	return a, err
}

// DeleteUser implements access.Store.
func (s *Store) DeleteUser(ctx context.Context, name string, by device.Audit) error {
	return s.change(ctx, "delete", name, by, func(string, []byte) ([]byte, error) { return nil, nil })
}

// change replaces the record of an existing user with what update returns. Nil deletes the user.
func (s *Store) change(ctx context.Context, action, name string, by device.Audit, update func(key string, old []byte) ([]byte, error)) error {
	key := users.SettingPrefix + name
	return s.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		if values[key] == nil {
			return nil, access.NoUser(name)
		}
		value, err := update(key, values[key])
		return []settings.Entry{{Key: key, Value: value, Audit: audited(action, name, by)}}, err
	})
}

func audited(action, name string, by device.Audit) *device.SettingChange {
	return &device.SettingChange{Setting: "users", Action: action, Object: "users/" + name, Audit: by}
}

// auditedRights returns an audit entry that also shows the user's rights.
func auditedRights(action string, u users.User, by device.Audit) *device.SettingChange {
	change := audited(action, u.Name, by)
	change.Object += " role=" + string(u.Role)
	if len(u.Topics) > 0 {
		change.Object += " topics=" + strings.Join(u.Topics, ",")
	}
	if len(u.GroupTopics) > 0 {
		change.Object += " group-topics=" + strings.Join(u.GroupTopics, ",")
	}
	if u.Limited() {
		change.Object += " devices=" + strings.Join(strings.Fields(u.Devices), " ")
	}
	if len(u.WritableTags) > 0 {
		change.Object += " writable-tags=" + strings.Join(u.WritableTags, ",")
	}
	return change
}

// seal returns the stored form of an account.
func seal(sealer *credential.Sealer, a users.Account) ([]byte, error) {
	account, err := json.Marshal(a)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(account)
	sealed, err := sealer.Seal(slices.Concat(a.Digest, sum[:]), users.SettingPrefix+a.Name)
	if err != nil {
		return nil, fmt.Errorf("cannot seal user %q: %w", a.Name, err)
	}
	return json.Marshal(users.Record{Format: a.RecordFormat(), Account: account, Seal: sealed})
}

// open decodes the account that is stored under a key, and checks that a node has written it.
func open(sealer *credential.Sealer, key string, value []byte) (users.Account, error) {
	a, record, err := users.ParseRecord(value)
	if err != nil {
		return a, err
	}
	sealed, err := sealer.Open(record.Seal, key)
	if err != nil {
		return users.Account{}, fmt.Errorf("cannot verify the stored user %.70q: %w", a.Name, err)
	}
	sum := sha256.Sum256(record.Account)
	digest, ok := bytes.CutSuffix(sealed, sum[:])
	if !ok {
		return users.Account{}, errors.New("the stored user record was modified by someone who does not have the hub key")
	}
	a.Digest = digest
	return a, nil
}

// SignIns implements access.Store.
func (s *Store) SignIns() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if written := s.o.Settings.Written(settings.SignIns); written != s.written {
		var err error
		s.written = written
		if s.signIns, err = s.o.Sealer.Open(s.o.Settings.Get(settings.SignIns), settings.SignIns); err != nil {
			s.o.Logger.Error("cannot read the stored console sessions; users must sign in again", "err", err)
		}
	}
	return s.signIns
}

// StoreSignIns implements access.Store.
func (s *Store) StoreSignIns(ctx context.Context, value func() []byte) error {
	return s.o.Settings.Note(ctx, settings.SignIns, func([]byte) ([]byte, error) {
		return s.o.Sealer.Seal(value(), settings.SignIns)
	})
}

// CatchUp implements access.Store. Anyone can cause a call by sending a wrong secret, so
// concurrent calls share one request to the log.
func (s *Store) CatchUp(ctx context.Context) {
	_ = s.o.Settings.CatchUpShared(ctx) // without the log, this node's copy must do
}
