package admission

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/rawmqtt/mqtttest"
)

// TestARefusedTokenIsNamed: of a device with several tokens, or a clock that is wrong, the
// operator sees which one it showed.
func TestARefusedTokenIsNamed(t *testing.T) {
	const id = "00:1A:7D"
	r := newRig(t)
	r.MakeDevice(t, id)
	good := hubtest.Keys(t)
	service, _ := r.policies.Policy("service")
	audience, day := "hub.example.org/devices/"+id, 24*time.Hour
	for _, tt := range []struct {
		name, token string
		parts       []string // none: admitted
	}{
		{"its own", credential.Sign(audience, time.Now().Add(day), good.Primary, ""), nil},
		{"with the id encoded twice", credential.Sign("hub.example.org/devices/"+url.QueryEscape(id), time.Now().Add(day), good.Primary, ""), nil},
		{"expired", credential.Sign(audience, time.Now().Add(-day), good.Primary, ""), []string{"has expired", "hub.example.org%2Fdevices%2F00%3A1A%3A7D", time.Now().Add(-day).UTC().Format("2006-01-02T")}},
		{"of another key", credential.Sign(audience, time.Now().Add(day), service.Keys.Primary, ""), []string{"not signed with the primary or the secondary key", "00%3A1A%3A7D"}},
		{"of another device", credential.Sign("hub.example.org/devices/d2", time.Now().Add(day), good.Primary, ""), []string{"for a different resource", "hub.example.org%2Fdevices%2Fd2"}},
		{"of a policy without the right", credential.Sign(audience, time.Now().Add(day), service.Keys.Primary, "service"), []string{`"service"`, "does not exist or lacks the DeviceConnect permission"}},
	} {
		s := &fakeSession{closed: make(chan ingest.Reason, 1)}
		l, err := r.hub.Connect(t.Context(), ingest.Credentials{Protocol: "mqtt", DeviceID: id, Remote: netip.MustParseAddrPort("192.0.2.7:4000"), Token: tt.token}, s)
		if err == nil {
			l.Close(ingest.ReasonClient, nil)
		}
		if (err == nil) != (tt.parts == nil) || err != nil && !errors.Is(err, ingest.ErrUnauthorized) {
			t.Errorf("%s: %v", tt.name, err)
			continue
		}
		_, sig, _ := strings.Cut(tt.token, "sig=")
		sig, _, _ = strings.Cut(sig, "&")
		for _, part := range tt.parts {
			if !strings.Contains(err.Error(), part) || strings.Contains(err.Error(), sig) {
				t.Errorf("%s: no %q in %v, or its signature", tt.name, part, err)
			}
		}
	}
}

// Whoever loses the right to be connected loses the connection within a second,
// whatever the session was admitted by.
func TestLiveConnectionsAreCut(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	m := r.serveMQTT()
	policy, ok := r.policies.Policy("device")
	if !ok {
		t.Fatal("no policy device")
	}
	byPolicy := func(ref device.Ref) string {
		return credential.Sign("hub.example.org", time.Now().Add(time.Hour), policy.Keys.Primary, "device")
	}
	byKey := func(ref device.Ref) string { return r.token(ref, "old") }
	change := func(ref device.Ref, status device.Status, keys string) {
		r.put(device.Change{IfMatch: "*", Wanted: device.Identity{DeviceID: ref.Device, ModuleID: ref.Module, Status: status, StatusReason: keys}})
	}
	remove := func(ref device.Ref) {
		if err := r.DeleteIdentity(t.Context(), ref, "", hubtest.Audit); err != nil {
			t.Fatal(err)
		}
	}
	for i, tt := range []struct {
		rule         string
		module       bool
		token        func(device.Ref) string
		act          func(device.Ref)
		ends         bool
		againRefused bool
	}{
		{"a disabled device, by its key", false, byKey, func(r device.Ref) { change(r, device.Disabled, "old") }, true, true},
		{"a disabled device, by a policy", false, byPolicy, func(r device.Ref) { change(r, device.Disabled, "old") }, true, true},
		{"a deleted device, by its key", false, byKey, remove, true, true},
		{"a deleted device, by a policy", false, byPolicy, remove, true, true},
		{"a re-keyed device, by its key", false, byKey, func(r device.Ref) { change(r, device.Enabled, "new") }, true, true},
		{"a re-keyed device, by a policy, stays", false, byPolicy, func(r device.Ref) { change(r, device.Enabled, "new") }, false, false},
		{"a device of which another thing changed stays", false, byKey, func(r device.Ref) { change(r, device.Enabled, "old") }, false, false},
		{"a device deleted and made again, by a policy", false, byPolicy, func(ref device.Ref) {
			remove(ref)
			r.make(device.Identity{DeviceID: ref.Device, StatusReason: "old"})
		}, true, false},
		{"a module of a disabled device", true, byKey, func(r device.Ref) { change(device.Ref{Device: r.Device}, device.Disabled, "old") }, true, true},
		{"a module of a disabled device, by a policy", true, byPolicy, func(r device.Ref) { change(device.Ref{Device: r.Device}, device.Disabled, "old") }, true, true},
		{"a module of a deleted device", true, byKey, func(r device.Ref) { remove(device.Ref{Device: r.Device}) }, true, true},
		{"a deleted module", true, byKey, remove, true, true},
		{"a deleted module, by a policy", true, byPolicy, remove, true, true},
		{"a re-keyed module", true, byKey, func(r device.Ref) { change(r, device.Enabled, "new") }, true, true},
		{"a module of a re-keyed device stays", true, byKey, func(r device.Ref) { change(device.Ref{Device: r.Device}, device.Enabled, "new") }, false, false},
	} {
		t.Run(tt.rule, func(t *testing.T) {
			m := &mqttGate{t, m.addr}
			ref := device.Ref{Device: fmt.Sprintf("d%d", i)}
			r.make(device.Identity{DeviceID: ref.Device, StatusReason: "old"})
			if tt.module {
				ref.Module = "m"
				r.make(device.Identity{DeviceID: ref.Device, ModuleID: "m", StatusReason: "old"})
			}
			c := m.admitted(ref.String(), tt.token(ref), nil)
			tt.act(ref)
			if tt.ends {
				c.ExpectEnd()
			} else {
				c.Ping()
			}
			if tt.againRefused {
				m.refused(ref.String(), tt.token(ref), nil)
			} else {
				m.admitted(ref.String(), tt.token(ref), nil)
			}
		})
	}
}

// A device that connects as fast as it can takes only what is its own: the others
// get in, keep their connections and are answered, and what the node keeps of the
// storm is gone with it.
func TestAReconnectStormHurtsNobodyElse(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	const allowed = 40 // in all, because the limiter's clock stands still
	r := newRig(t)
	r.hub.Limiter, _ = newTestLimiter(t, config.ThrottleConfig{Units: 1, DeviceConnections: fmt.Sprint(allowed, "/s")})
	m := r.serveMQTT()
	for _, id := range []string{"storm", "calm", "late"} {
		r.make(device.Identity{DeviceID: id, StatusReason: "old"})
	}
	calm := m.admitted("calm", r.token(device.Ref{Device: "calm"}, "old"), nil)
	token := r.token(device.Ref{Device: "storm"}, "old")
	var storm sync.WaitGroup
	var mu sync.Mutex
	codes := map[byte]int{}
	var open []*mqtttest.Client
	for range 4 {
		storm.Go(func() {
			for range allowed / 2 {
				c, code, err := m.connect("storm", token, nil)
				mu.Lock()
				if err == nil {
					codes[code]++
					open = append(open, c)
				}
				mu.Unlock()
			}
		})
	}
	for range 20 {
		calm.Ping()
	}
	late := m.admitted("late", r.token(device.Ref{Device: "late"}, "old"), nil)
	late.Ping()
	if _, err := r.Twin(t.Context(), device.Ref{Device: "calm"}); err != nil {
		t.Error(err)
	}
	storm.Wait()
	calm.Ping()
	for _, c := range open {
		c.Conn.Close()
	}
	if codes[0] == 0 || codes[0] > allowed || codes[3] == 0 || len(codes) != 2 {
		t.Errorf("answers to the storm by code: %v; want up to %d accepted, the rest told to wait", codes, allowed)
	}
	hubtest.Eventually(t, "only calm and late are connected", func() bool {
		d, err := r.Identity(t.Context(), device.Ref{Device: "storm"})
		if err != nil {
			t.Fatal(err)
		}
		s, err := r.Statistics(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return !d.Presence.Connected && s.Connected == 2
	})
}
