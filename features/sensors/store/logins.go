package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest/mapping"
)

// A shared login is a gateway without a device. A rule names it as login/NAME, which no device ID can be.
// The gateway login/* stands for all logins, so that a fleet with a user name for each device needs only
// one rule. That gateway always exists.

const (
	loginPrefix = "login/"
	// AnyLogin is the gateway that the clients of all shared logins have in common.
	AnyLogin      = loginPrefix + "*"
	anyGeneration = "*"
)

// IsLogin reports whether a rule's gateway is a shared login, or all of them.
func IsLogin(via string) bool { return strings.HasPrefix(via, loginPrefix) }

// LoginGeneration returns the present generation of a gateway that is a login, or "" if there is none.
func (s *Store) LoginGeneration(via string) string {
	if via == AnyLogin {
		return anyGeneration
	}
	if s.Logins == nil {
		return ""
	}
	return s.Logins(strings.TrimPrefix(via, loginPrefix))
}

// prepareGateway is [Store.prepare] for a rule's gateway.
func (s *Store) prepareGateway(ctx context.Context, via string) (generation string, err error) {
	if !IsLogin(via) {
		generation, err = s.prepare(ctx, via)
		if err != nil && s.LoginGeneration(loginPrefix+via) != "" {
			return "", fmt.Errorf("%w: it is a shared login; write %s", device.ErrArgument, loginPrefix+via)
		}
		return generation, err
	}

	if err := s.catchUp(ctx); err != nil {
		return "", err
	}
	if generation = s.LoginGeneration(via); generation == "" {
		return "", fmt.Errorf("%w: the shared login does not exist; create it first with 'gemello mqtt logins set'", device.ErrNoObject)
	}
	return generation, nil
}

// rulesOfLogin returns a login's own rules, and then the rules of all logins.
func (x *index) rulesOfLogin(name, generation string) []*rule {
	own, common := x.byGateway[gateway{loginPrefix + name, generation}], x.byGateway[gateway{AnyLogin, anyGeneration}]
	if len(own) == 0 {
		return common
	}
	return slices.Concat(own, common)
}

// ServesLogin reports whether any rule applies to a generation of a login. It takes no lock.
func (s *Store) ServesLogin(name, generation string) bool {
	return len(s.current.Load().rulesOfLogin(name, generation)) > 0
}

// MapLogin is [Store.Map] for a shared login. What no sensor takes is not telemetry, because a login has
// none of its own. So if a sensor cannot be created for now, the error asks for the messages again.
func (s *Store) MapLogin(ctx context.Context, name, generation string, all []mapping.Publication, emit func(registry.Telemetry)) error {
	b := s.newBatch(ctx, emit)
	b.rules = s.current.Load().rulesOfLogin(name, generation)

	all, _ = b.withoutAnswers(all, nil)
	for i := range all {
		b.unread = all[i:]
		b.distribute(ctx, nil)
	}

	for _, passing := range []error{device.ErrUnavailable, device.ErrBusy, context.DeadlineExceeded} {
		if errors.Is(b.err, passing) && !errors.Is(b.err, device.ErrDeviceLimit) {
			return b.err
		}
	}
	return nil
}

// fateOf says what becomes of the messages of a name that has no sensor.
func (r *rule) fateOf(name string) string {
	if IsLogin(r.Via) {
		return fmt.Sprintf("messages of %s such as those of %.80q reach only subscribers", r.Via, name)
	}
	return fmt.Sprintf("the gateway %s keeps messages such as those of %.80q as its own", r.Via, name)
}
