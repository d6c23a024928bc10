package rights

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/users"
)

const lamps = "tags.kind = 'lamp'"

func TestAnOpenGrantFollowsTheRules(t *testing.T) {
	r := NewRig(t)
	r.CreateDevice("z2m")
	r.CreateDevice("zigbee2mqtt")
	g, squatter := r.connect(bus.Device, "z2m", "", nil), r.connect(bus.Device, "zigbee2mqtt", "", nil)
	rule := r.allow(rules.Subject{Device: "z2m"}, "zigbee2mqtt/#")
	if !g.MayPublish("zigbee2mqtt/x") || squatter.MayRead(&bus.Message{Topic: "zigbee2mqtt/x"}) {
		t.Error("the rule has not reached the grants")
	}
	r.allow(rules.Subject{Device: "z2m"}, "zigbee2mqtt/#") // changes nothing
	r.check(r.Revoke(t.Context(), rule.ID, device.Audit{}))
	if g.MayRead(&bus.Message{Topic: "zigbee2mqtt/x"}) || r.twins != 0 {
		t.Errorf("the rule is still in force, or %d twins were read", r.twins)
	}
	object := "mqtt/rules/" + rule.ID + " device z2m publish=zigbee2mqtt/# subscribe=zigbee2mqtt/#"
	if !slices.Equal(r.audited, []string{"create " + object, "delete " + object}) {
		t.Errorf("the audit trail is %q", r.audited)
	}
	r.check(settings.CheckRepartition(settings.MQTTRule + rule.ID))
}

func TestARuleDoesNotPassToANamesake(t *testing.T) {
	r := NewRig(t)
	for _, s := range []rules.Subject{{Device: "x"}, {User: "x"}} {
		create := func() *grant {
			if s.Device != "" {
				r.CreateDevice("x")
				return r.connect(bus.Device, "x", "", nil)
			}
			return r.connect(bus.User, "x", r.CreateUser("x", users.Viewer), func() {})
		}
		first := create()
		rule := r.allow(s, "secret")
		second := create()
		list, err := r.Rules(t.Context())
		if second.MayPublish("secret") || first.Generation() == second.Generation() || err != nil || !strings.Contains(list[0].Problem, "created again") {
			t.Errorf("%s: %+v (%v)", s, list, err)
		}
		if r.allow(s, "secret").ID != rule.ID || !second.MayPublish("secret") {
			t.Errorf("%s: adding the rule again does not help", s)
		}
		r.check(r.Revoke(t.Context(), rule.ID, device.Audit{}))
	}
}

func TestAUserSignsInWithTheCurrentSecret(t *testing.T) {
	r := NewRig(t)
	old, other, revoked := r.CreateUser("ops", users.Operator), r.CreateUser("other", users.Admin), 0
	who := bus.Principal{Kind: bus.User, Name: "ops"}
	var grants []*grant
	for range 4 {
		grants = append(grants, r.connect(bus.User, "ops", old, func() { revoked++ }))
	}
	grants[1].Release()
	grants[3].Release()
	grants[3].Release()
	looked, err := r.Lookup(t.Context(), who, "")
	r.check(err)
	secret := r.rotate("ops")
	r.refresh()
	if revoked != 2 || grants[0].MayRead(&bus.Message{Topic: "a"}) || grants[2].MayPublish("a") || !looked.MayPublish("a") {
		t.Errorf("after a rotation, %d connections were revoked", revoked)
	}
	for _, wrong := range []string{old, other, "", secret + " "} {
		if _, err := r.Admit(t.Context(), &bus.Hello{Who: who, Secret: wrong}, nil); !errors.Is(err, ingest.ErrUnauthorized) || strings.Contains(err.Error(), "gemello_") {
			t.Errorf("a wrong secret: %v", err)
		}
	}
	again := r.connect(bus.User, "ops", secret, func() { revoked++ })
	delete(r.accounts, "ops")
	r.changes++
	r.refresh()
	if _, err := r.Lookup(t.Context(), who, ""); !errors.Is(err, ingest.ErrUnauthorized) || revoked != 3 || looked.MayRead(&bus.Message{Topic: "a"}) || again.Generation() != looked.Generation() {
		t.Errorf("after the deletion, %d connections were revoked (%v)", revoked, err)
	}
	for _, g := range append(grants, again, looked.(*grant)) {
		g.Release()
	}
	if len(r.grants) > 0 {
		t.Errorf("the released grants are still listed: %v", r.grants)
	}
}

func TestTagsAreReadOnlyUntilTheLiveQueryConfirmsThem(t *testing.T) {
	r := NewRig(t)
	r.allow(rules.Subject{Devices: lamps}, "lights/{id}")
	r.CreateDevice("d")
	r.setKind("d", "lamp")
	g := r.connect(bus.Device, "d", "", nil)
	expect := func(when string, allowed bool, reads int) {
		t.Helper()
		r.twins = 0
		if r.recheck(t.Context()); g.MayRead(&bus.Message{Topic: "lights/d"}) != allowed || r.twins != reads {
			t.Fatalf("%s: want %t after %d reads, got %d reads", when, allowed, reads, r.twins)
		}
	}
	expect("before the query has reported the device", true, 1)
	r.setKind("d", "plug")
	expect("after a change that the query has never seen", false, 1)
	expect("in agreement with the query", false, 0)
	r.setKind("d", "lamp")
	r.report("d", []string{lamps})
	expect("after the query's report", true, 0)
	r.forgetSelections()
	expect("without the query", true, 1)
	r.down = device.ErrUnavailable
	expect("without the query and the twin", false, 1)
	if _, err := r.Lookup(t.Context(), g.who(), ""); !errors.Is(err, device.ErrUnavailable) || errors.Is(err, ingest.ErrUnauthorized) {
		t.Errorf("a lookup without the twin: %v", err)
	}
	r.down = nil
	expect("when the twin is back", true, 1)
	r.report("d", nil)
	expect("after the query has removed the device", false, 0)
}

func TestRefusalsAreListedAtALimitedRate(t *testing.T) {
	r := NewRig(t)
	r.CreateDevice("plug")
	g := r.connect(bus.Device, "plug", "", nil)
	g.Subscribed("cmnd/+/POWER")
	g.Subscribed("cmnd/tasmotas/#")
	if n := testing.AllocsPerRun(1000, func() { g.MayPublish("tasmota/discovery/x") }); n != 0 || len(r.refused) != clientBurst {
		t.Fatalf("%d refusals, and %v allocations per message", len(r.refused), n)
	}
	for i, want := range []string{"--subscribe 'cmnd/tasmotas/#'", "--publish 'tasmota/#'"} {
		if got := r.refused[i]; got.Client != "plug" || got.Listener != "mqtts" || !strings.HasSuffix(got.Err.Error(), "run: gemello mqtt allow --device plug "+want) {
			t.Errorf("%+v", got)
		}
	}
	for i, step := range []time.Duration{time.Second, 0} {
		r.now = r.now.Add(step)
		if g.MayPublish("x") || len(r.refused) != clientBurst+1 {
			t.Errorf("step %d: %d refusals", i, len(r.refused))
		}
	}
}

func TestTheNumberOfRulesIsLimited(t *testing.T) {
	r := NewRig(t)
	add := func(condition string) error {
		_, _, err := r.Allow(t.Context(), rules.Rule{Subject: rules.Subject{Devices: condition}, Publish: []string{"new"}}, device.Audit{})
		return err
	}
	fill := func(n int) {
		for i := len(r.values); i < n; i++ {
			r.values[fmt.Sprint(settings.MQTTRule, i)] = fmt.Appendf(nil, `{"version":1,"devices":"tags.n = %d","publish":["a"]}`, i%rules.MaxConditions)
		}
	}
	fill(rules.MaxConditions)
	if other, same := add(lamps), add("tags.n = 1"); !errors.Is(other, rest.ErrConflict) || same != nil {
		t.Errorf("another condition: %v; a known condition: %v", other, same)
	}
	fill(rules.MaxRules)
	if other, same := add("tags.n = 2"), add("tags.n = 1"); !errors.Is(other, rest.ErrConflict) || same != nil {
		t.Errorf("another rule: %v; a known rule: %v", other, same)
	}
}

func TestTasmotasFallbackTopicIsNoRefusal(t *testing.T) {
	r := NewRig(t)
	r.CreateDevice("plug")
	g := r.connect(bus.Device, "plug", "", nil)

	g.Subscribed("cmnd/DVES_1A2B3C_fb/#")
	if len(r.refused) != 0 {
		t.Errorf("the refusals are %+v", r.refused)
	}
}
