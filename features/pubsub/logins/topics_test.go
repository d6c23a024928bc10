package logins

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/rights"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/internal/users"
)

// earlierLogin is a login as the releases without the member "topics" store it.
const earlierLogin = `{"version":1,"generation":"g","credential":"c","created":"2030-01-02T12:00:00Z","changed":"2030-01-02T12:00:00Z","anonymous":["10.0.0.0/8"]}`

// rig has the logins and the rights of a hub whose settings are in memory. It begins with earlierLogin as "lan".
type rig struct {
	logins   *Store
	keeper   *rights.Keeper
	values   map[string][]byte
	version  uint64
	notReady error
}

func newRig() *rig {
	r := &rig{values: map[string][]byte{prefix + "lan": []byte(earlierLogin)}}
	now := func() time.Time { return time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC) }
	r.logins = New(Options{Settings: r, Now: now, Ready: func() error { return r.notReady }})
	r.keeper = rights.New(rights.Options{Settings: r, Logins: r.logins, Now: now, Users: func() *users.Directory { return nil }})
	return r
}

func (r *rig) Version() uint64                     { return r.version }
func (r *rig) NextChange() <-chan struct{}         { return nil }
func (r *rig) CatchUpShared(context.Context) error { return nil }

func (r *rig) WithPrefix(prefix string) (map[string][]byte, uint64) {
	values := maps.Clone(r.values)
	maps.DeleteFunc(values, func(key string, _ []byte) bool { return !strings.HasPrefix(key, prefix) })
	return values, r.version
}

func (r *rig) Transact(_ context.Context, change func(map[string][]byte) ([]settings.Entry, error)) error {
	entries, err := change(r.values)
	if err != nil {
		return err
	}

	for _, e := range entries {
		r.values[e.Key] = e.Value
	}
	maps.DeleteFunc(r.values, func(_ string, value []byte) bool { return value == nil })
	r.version++
	return nil
}

func lanRule() rules.Rule {
	return rules.Rule{Subject: rules.Subject{Login: "lan"}, Publish: []string{"a"}, Subscribe: []string{}}
}

func TestTheFirstRuleEndsAllTopicsInTheStoredBytes(t *testing.T) {
	r := newRig()
	if !r.keeper.LoginTopics("lan").AllTopics {
		t.Fatal("the login of an earlier release has lost its topics")
	}

	r.notReady = device.ErrUnavailable
	if _, _, err := r.keeper.Allow(t.Context(), lanRule(), device.Audit{}); !errors.Is(err, device.ErrUnavailable) {
		t.Fatalf("during an upgrade: %v", err)
	}

	r.notReady = nil
	if _, _, err := r.keeper.Allow(t.Context(), lanRule(), device.Audit{}); err != nil {
		t.Fatal(err)
	}
	if got, want := string(r.values[prefix+"lan"]), strings.TrimSuffix(earlierLogin, "}")+`,"topics":"rules"}`; strings.TrimSpace(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestRevokingTheRuleOfAnEarlierReleaseLeavesNothing(t *testing.T) {
	r := newRig()
	rule := rules.Stored{Rule: lanRule(), Generation: "g"}
	id := rule.Rule.ID()
	r.values[settings.MQTTRule+id], _ = rule.Encode()
	if topics := r.keeper.LoginTopics("lan"); topics.AllTopics || !topics.HasRules {
		t.Fatalf("with the rule: %+v", topics)
	}

	if err := r.keeper.Revoke(t.Context(), id, device.Audit{}); err != nil {
		t.Fatal(err)
	}
	if topics := r.keeper.LoginTopics("lan"); !topics.IsNothing() {
		t.Errorf("without the rule: %+v", topics)
	}
}
