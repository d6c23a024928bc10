package logins

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/logins/passhash"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// catchUpTimeout limits how long a client that would be refused waits for the log.
const catchUpTimeout = 2 * time.Second

// byPassword is the metric's outcome for a client with the right password.
const byPassword = "password"

var _ bus.Logins = (*Store)(nil)

// Claims implements bus.Logins.
func (s *Store) Claims(ctx context.Context, a bus.Attempt, mayBeDevice bool) bool {
	if s.loginOf(a) == nil && !mayBeDevice {
		s.catchUp(ctx)
	}
	return s.loginOf(a) != nil
}

// IsStranger implements bus.Logins. A name counts as that of a device while the node cannot tell.
func (s *Store) IsStranger(ctx context.Context, a bus.Attempt) bool {
	hasAccount := func() bool {
		_, isUser := s.o.Users().Find(a.Name)
		return isUser || s.view.Get()[a.Name] != nil
	}
	if hasAccount() || s.loginOf(bus.Attempt{From: a.From}) == nil {
		return false
	}

	if device.ValidID(a.Name) == nil {
		if _, err := s.o.Identity(ctx, device.Ref{Device: a.Name}); !errors.Is(err, device.ErrNotFound) {
			return false
		}
	}

	if a.Name != "" {
		s.catchUp(ctx)
	}
	return !hasAccount()
}

// catchUp reads what another node may have just changed. Without the log, this node's copy must do.
func (s *Store) catchUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	_ = s.o.Settings.CatchUpShared(ctx)
}

// loginOf returns the login that a client asks for, or nil. An anonymous client gets the login with the
// smallest network that has the client's address.
func (s *Store) loginOf(a bus.Attempt) (found *Login) {
	all := s.view.Get()
	if a.Name != "" {
		return all[a.Name]
	}

	bits := 0
	for _, l := range all {
		for _, network := range l.Anonymous {
			if network.Bits() > bits && network.Contains(plain(a.From)) {
				found, bits = l, network.Bits()
			}
		}
	}
	return found
}

func plain(a netip.Addr) netip.Addr { return a.Unmap().WithZone("") }

// SignIn implements bus.Logins.
func (s *Store) SignIn(ctx context.Context, a bus.Attempt) (bus.Pass, error) {
	// Mosquitto ends a password there too. PBKDF2 ignores null characters at the end, but Argon2 does not.
	a.Password, _, _ = strings.Cut(a.Password, "\x00")

	l := s.loginOf(a)
	err := s.verify(ctx, l, a)
	if errors.Is(err, ingest.ErrUnauthorized) {
		s.catchUp(ctx)
		if newer := s.loginOf(a); newer != l {
			l, err = newer, s.verify(ctx, newer, a)
		}
	}

	s.signIns.WithLabelValues(outcomeOf(a, err)).Inc()
	if err != nil {
		return bus.Pass{}, err
	}

	if l.Imported && a.Name != "" {
		s.wantRehash(l, a.Password)
	}
	return bus.Pass{Name: l.Name, Credential: l.Credential, Gateway: s.o.Gateway(l.Name, l.Generation)}, nil
}

func outcomeOf(a bus.Attempt, err error) string {
	switch {
	case errors.Is(err, bus.ErrGuessing):
		return "throttled"
	case errors.Is(err, ingest.ErrUnauthorized):
		return "wrong"
	case err != nil:
		return "failed"
	case a.Name == "":
		return "anonymous"
	}
	return byPassword
}

// verify returns why a client may not use a login, which may be nil.
func (s *Store) verify(ctx context.Context, l *Login, a bus.Attempt) error {
	switch {
	case l == nil:
		return fmt.Errorf("%w: the shared login has just been changed or deleted", ingest.ErrUnauthorized)
	case l.Unreadable():
		return errors.New("the stored login is damaged or from a newer version of gemello; set it again with gemello mqtt logins set")
	case a.Name == "": // the login was found by the client's network
		return nil
	case l.SealedHash == nil:
		return fmt.Errorf("%w: the shared login is only for anonymous clients; give it a password with gemello mqtt logins set", ingest.ErrUnauthorized)
	}

	text, err := s.o.Sealer.Open(l.SealedHash, prefix+l.Name)
	if err != nil {
		return fmt.Errorf("cannot read the hash of the shared login: %w", err)
	}
	hash, err := passhash.Parse(string(text))
	if err != nil {
		return fmt.Errorf("cannot read the hash of the shared login: %w", err)
	}
	return s.checker.check(ctx, l.Credential, a, hash.Matches)
}

func (s *Store) wantRehash(l *Login, password string) {
	s.mu.Lock()
	if len(s.toRehash) < MaxLogins {
		s.toRehash[l] = password
	}
	s.mu.Unlock()

	select {
	case s.rehashWanted <- struct{}{}:
	default:
	}
}

// Run replaces imported hashes until ctx ends. No client waits for that, because a fleet with a user name
// for each device would otherwise need a slow hash and a write for each device before it could connect.
func (s *Store) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.rehashWanted:
		}

		s.mu.Lock()
		wanted := s.toRehash
		s.toRehash = map[*Login]string{}
		s.mu.Unlock()

		if err := s.rehash(ctx, wanted); err != nil && ctx.Err() == nil {
			s.o.Logger.Warn("cannot replace the imported hashes of shared logins; the next sign-in tries again", "err", err)
		}
	}
}

// rehash stores new hashes for the logins that nobody has changed since their passwords were verified.
// The credentials stay, so no client is disconnected.
func (s *Store) rehash(ctx context.Context, passwords map[*Login]string) error {
	isDue := func(now, verified *Login) bool {
		return now != nil && now.Imported && now.Credential == verified.Credential
	}

	hashes := map[*Login]string{}
	for l, password := range passwords {
		if !isDue(s.view.Get()[l.Name], l) {
			continue
		}
		if err := s.checker.inTurn(ctx, func() { hashes[l] = passhash.New(password) }); err != nil {
			return err
		}
	}
	if len(hashes) == 0 {
		return nil
	}

	return s.o.Settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, _ error) {
		all := decodeAll(values, nil)
		for l, hash := range hashes {
			now := all[l.Name]
			if !isDue(now, l) {
				continue
			}
			if err := s.setHash(now, hash, false); err != nil {
				return nil, err
			}
			entries = append(entries, settings.Entry{Key: prefix + l.Name, Value: rest.Marshal(now)})
		}
		return entries, nil
	})
}
