package logins

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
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
	"github.com/gemello/gemello/features/pubsub/rights"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/shellword"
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
	// Ready returns an error until all nodes of the hub know the topics of shared logins.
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

var _ rights.Logins = (*Store)(nil)

// Find implements rights.Logins.
func (s *Store) Find(name string) (_ rules.Client, credentialID string, ok bool) {
	l := s.view.Get()[name]
	if l == nil || l.Unreadable() {
		return rules.Client{}, "", false
	}
	return rules.Client{Login: name, Generation: l.Generation, LoginTopics: l.Topics}, l.Credential, true
}

// Ready implements rights.Logins.
func (s *Store) Ready() error { return s.o.Ready() }

// EndAllTopics implements rights.Logins.
func (s *Store) EndAllTopics(values map[string][]byte, r *rules.Stored, by device.Audit) ([]settings.Entry, error) {
	old := decode(r.Login, values[prefix+r.Login])
	if old.Generation != r.Generation || old.Topics != rules.AllTopics {
		return nil, nil
	}

	l := *old
	l.Topics, l.Changed = rules.ByRules, s.now()
	return []settings.Entry{audited(l.Name, "change", changes(old, &l), rest.Marshal(&l), by)}, s.Ready()
}

func (s *Store) now() time.Time { return s.o.Now().UTC().Truncate(time.Second) }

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
	AllTopics *bool     `json:"allTopics,omitempty"`
}

// Result says what has become of a login: "created", "updated" or "unchanged".
type Result struct {
	Name   string `json:"name"`
	Result string `json:"result"`
}

// Set creates or changes a login. A new login has only the topics of its rules.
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

	results, err := s.transact(ctx, by, func(t *transaction) error {
		return t.edit(name, rules.ByRules, func(l *Login) (_ []settings.Entry, err error) {
			if c.Anonymous != nil {
				l.Anonymous = networks
			}
			if c.Password != nil {
				l.Origin = nil
				err = s.setHash(l, hash, false)
			}
			return nil, cmp.Or(err, t.setAllTopics(l, c.AllTopics), checkAdmission(l, t.all))
		})
	})
	if err != nil {
		return Result{}, err
	}
	return results[0], nil
}

// setAllTopics turns the setting "all topics" on or off, unless wanted is nil.
func (t *transaction) setAllTopics(l *Login, wanted *bool) error {
	switch {
	case wanted == nil:
	case *wanted && t.rules.Has(l.Name, l.Generation):
		return fmt.Errorf("%w: the login %s has rules, so it cannot have all topics; revoke them first with: %s",
			rest.ErrConflict, l.Name, shellword.Gemello("mqtt", "revoke", "--login", l.Name))
	case *wanted:
		l.Topics = rules.AllTopics
	case l.Topics == rules.AllTopics:
		l.Topics = rules.ByRules
	}
	return nil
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

// transaction is one attempt to change some logins together.
type transaction struct {
	all   map[string]*Login // with the changes so far
	rules *rights.LoginRules
	now   time.Time
	by    device.Audit

	entries []settings.Entry
	results []Result
}

// transact stores all edits of change, or none.
func (s *Store) transact(ctx context.Context, by device.Audit, change func(*transaction) error) (results []Result, err error) {
	if err := s.Ready(); err != nil {
		return nil, err
	}
	now := s.now()

	err = s.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		t := &transaction{all: decodeAll(values, nil), rules: rights.NewLoginRules(values), now: now, by: by}
		if err := change(t); err != nil {
			return nil, err
		}
		results = t.results
		return t.entries, nil
	})
	return results, err
}

// edit lets change modify a login, or a new login with some topics. change returns the entries of the login's rules.
func (t *transaction) edit(name string, topics rules.LoginTopics, change func(*Login) ([]settings.Entry, error)) error {
	l, action, result := t.all[name], "change", "updated"
	if l == nil || l.Unreadable() {
		l = &Login{Version: formatVersion, Name: name, Generation: rand.Text(), Created: t.now, Topics: topics}
		t.all[name], action, result = l, "create", "created"
	}
	if len(t.all) > MaxLogins {
		return fmt.Errorf("%w: a hub can have at most %d shared logins; delete some, or let clients share one", rest.ErrConflict, MaxLogins)
	}

	old := *l
	entries, err := change(l)
	if err != nil {
		return err
	}

	// Open connections follow a change of topics, so that alone disconnects nobody.
	admitsOthers := !bytes.Equal(l.SealedHash, old.SealedHash) || !slices.Equal(l.Anonymous, old.Anonymous)
	if admitsOthers {
		l.Credential = rand.Text()
	}
	if admitsOthers || l.Topics != old.Topics {
		l.Changed = t.now
		entries = append(entries, audited(name, action, changes(&old, l), rest.Marshal(l), t.by))
	}

	if len(entries) == 0 {
		result = "unchanged"
	}
	t.entries, t.results = append(t.entries, entries...), append(t.results, Result{Name: name, Result: result})
	return nil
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

// changes says for the audit trail whom a changed login admits, and whether its topics have changed.
func changes(old, l *Login) (text string) {
	if l.Topics != old.Topics {
		text = " topics=" + cmp.Or(string(l.Topics), "all")
	}

	separator := " anonymous="
	for _, network := range l.Anonymous {
		text, separator = text+separator+network.String(), ","
	}

	if !bytes.Equal(l.SealedHash, old.SealedHash) {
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
