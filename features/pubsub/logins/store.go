package logins

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/features/pubsub/logins/passhash"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/users"
)

// Settings is the part of [settings.Settings] that a Store uses.
type Settings interface {
	settings.Source
	CatchUpShared(ctx context.Context) error
	Transact(ctx context.Context, change func(values map[string][]byte) ([]settings.Entry, error)) error
}

// Options configure a Store. All fields but Registerer are required.
type Options struct {
	Settings Settings
	Sealer   *credential.Sealer
	// Users and Identity tell which names belong to users and devices.
	Users    func() *users.Directory
	Identity func(context.Context, device.Ref) (*device.Identity, error)
	// Ready returns an error until all nodes of the hub know shared logins.
	Ready func() error
	// Gateway returns the way to the sensor rules for one connection of a login.
	Gateway    func(name, generation string) bus.Gateway
	Now        func() time.Time
	Logger     *slog.Logger
	Registerer prometheus.Registerer
}

// Store has the shared logins of a hub. It is safe for concurrent use.
type Store struct {
	o       Options
	view    *settings.View[map[string]*Login]
	checker *checker
	signIns *prometheus.CounterVec

	rehashWanted chan struct{} // holds one token while toRehash has entries
	mu           sync.Mutex    // guards toRehash
	toRehash     map[*Login]string
}

// New returns a Store. It replaces imported hashes only while [Store.Run] runs.
func New(o Options) *Store {
	s := &Store{
		o: o, view: settings.NewView(o.Settings, prefix, decodeAll), checker: newChecker(o.Now),
		rehashWanted: make(chan struct{}, 1), toRehash: map[*Login]string{},
	}
	s.signIns = promauto.With(o.Registerer).NewCounterVec(prometheus.CounterOpts{
		Name: "gemello_mqtt_login_sign_ins_total", Help: "Attempts of MQTT clients to use a shared login, by outcome: password, anonymous, wrong, throttled or failed.",
	}, []string{"outcome"})
	s.signIns.WithLabelValues(byPassword)
	return s
}

// NotFound returns the error for a login that does not exist.
func NotFound(name string) error {
	return fmt.Errorf("%w: the shared login %.128q does not exist; to see the logins, run 'gemello mqtt logins list'", device.ErrNoObject, name)
}

// Find returns the generation and the credential of a usable login, as this node knows them.
func (s *Store) Find(name string) (generation, credentialID string, ok bool) {
	l := s.view.Get()[name]
	if l == nil || l.Unreadable() {
		return "", "", false
	}
	return l.Generation, l.Credential, true
}

// List returns all logins, sorted by name. The caller must not change them.
func (s *Store) List(ctx context.Context) ([]*Login, error) {
	if err := s.o.Settings.CatchUpShared(ctx); err != nil {
		return nil, fmt.Errorf("cannot list the shared logins: %w", err)
	}
	return slices.SortedFunc(maps.Values(s.view.Get()), func(a, b *Login) int { return strings.Compare(a.Name, b.Name) }), nil
}

// Change says what to set in a login. A nil field stays as it is.
type Change struct {
	Password  *string   `json:"password,omitempty"`
	Anonymous *[]string `json:"anonymous,omitempty"`
}

// Result says what has become of a login: "created", "updated" or "unchanged".
type Result struct {
	Name   string `json:"name"`
	Result string `json:"result"`
}

// Set creates or changes a login.
func (s *Store) Set(ctx context.Context, name string, c Change, by device.Audit) (Result, error) {
	networks, err := parseNetworks(*cmp.Or(c.Anonymous, new([]string)))
	err = cmp.Or(CheckName(name), err)
	if err == nil && c.Password != nil {
		err = checkPassword(*c.Password)
	}
	if err != nil {
		return Result{}, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}

	var hash string
	if c.Password != nil {
		if err := s.checker.inTurn(ctx, func() { hash = passhash.New(*c.Password) }); err != nil {
			return Result{}, err
		}
	}

	results, err := s.edit(ctx, []string{name}, by, func(l *Login, all map[string]*Login) (changed bool, err error) {
		if c.Anonymous != nil && !slices.Equal(l.Anonymous, networks) {
			l.Anonymous, changed = networks, true
		}
		if c.Password != nil {
			l.Origin, changed = nil, true
			err = s.setHash(l, hash, false)
		}
		return changed, cmp.Or(err, checkAdmission(l, all))
	})
	if err != nil {
		return Result{}, err
	}
	return results[0], nil
}

// checkAdmission returns an error if a login would admit nobody, or would claim another login's clients.
func checkAdmission(l *Login, all map[string]*Login) error {
	if l.SealedHash == nil && len(l.Anonymous) == 0 {
		return fmt.Errorf("%w: the login %s would admit nobody; give it a password, or networks for anonymous clients", device.ErrArgument, l.Name)
	}

	for _, other := range all {
		for _, network := range l.Anonymous {
			if other.Name != l.Name && slices.Contains(other.Anonymous, network) {
				return fmt.Errorf("%w: the anonymous clients of %s already use the login %s; remove the network there first", rest.ErrConflict, network, other.Name)
			}
		}
	}
	return nil
}

// Import gives each user of Mosquitto's password file a login with that user's password. It stores all or none.
func (s *Store) Import(ctx context.Context, file string, by device.Audit) ([]Result, error) {
	accounts, err := parseFile(file)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}

	var names []string
	hashes := map[string]string{}
	for _, a := range accounts {
		names, hashes[a.name] = append(names, a.name), a.hash
	}

	return s.edit(ctx, names, by, func(l *Login, _ map[string]*Login) (bool, error) {
		origin := sha256.Sum256([]byte(hashes[l.Name]))
		if bytes.Equal(l.Origin, origin[:]) {
			return false, nil
		}
		l.Origin = origin[:]
		return true, s.setHash(l, hashes[l.Name], true)
	})
}

// edit changes some logins in one transaction. change gets a copy of each login, or a new login.
func (s *Store) edit(ctx context.Context, names []string, by device.Audit, change func(l *Login, all map[string]*Login) (bool, error)) (results []Result, err error) {
	if err := s.o.Ready(); err != nil {
		return nil, err
	}
	now := s.o.Now().UTC().Truncate(time.Second)

	err = s.o.Settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, _ error) {
		all := decodeAll(values, nil)
		results = nil

		for _, name := range names {
			l, action, result := all[name], "change", "updated"
			if l == nil || l.Unreadable() {
				l = &Login{Version: formatVersion, Name: name, Generation: rand.Text(), Created: now}
				all[name], action, result = l, "create", "created"
			}
			if len(all) > MaxLogins {
				return nil, fmt.Errorf("%w: a hub can have at most %d shared logins; delete some, or let clients share one", rest.ErrConflict, MaxLogins)
			}

			oldHash := l.SealedHash
			switch changed, err := change(l, all); {
			case err != nil:
				return nil, err
			case changed:
				l.Credential, l.Changed = rand.Text(), now
				entries = append(entries, audited(name, action, admission(l, oldHash), rest.Marshal(l), by))
			default:
				result = "unchanged"
			}
			results = append(results, Result{Name: name, Result: result})
		}
		return entries, nil
	})
	return results, err
}

// Delete removes a login.
func (s *Store) Delete(ctx context.Context, name string, by device.Audit) error {
	return s.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		if values[prefix+name] == nil {
			return nil, NotFound(name)
		}
		return []settings.Entry{audited(name, "delete", "", nil, by)}, nil
	})
}

// admission says for the audit trail whom a changed login admits.
func admission(l *Login, oldHash []byte) (text string) {
	separator := " anonymous="
	for _, network := range l.Anonymous {
		text, separator = text+separator+network.String(), ","
	}

	if !bytes.Equal(l.SealedHash, oldHash) {
		text += " password=changed"
	}
	return text
}

func audited(name, action, details string, value []byte, by device.Audit) settings.Entry {
	change := &device.SettingChange{Setting: prefix + name, Action: action, Object: "mqtt/logins/" + name + details, Audit: by}
	return settings.Entry{Key: prefix + name, Value: value, Audit: change}
}

func (s *Store) setHash(l *Login, hash string, imported bool) (err error) {
	l.Imported = imported
	l.SealedHash, err = s.o.Sealer.Seal([]byte(hash), prefix+l.Name)
	return err
}
