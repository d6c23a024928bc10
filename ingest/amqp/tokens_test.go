package amqp

import (
	"testing"
	"time"
)

func TestTheHubIsToldHowLongADeviceMayBeSilent(t *testing.T) {
	f := newFrames(t, "d1")
	f.attach(2, "/devices/d1/messages/events")
	if got := next(t, f.hub.links).cred.Silence; got != 4*time.Minute {
		t.Errorf("%v", got)
	}
}

func TestABusyHubDoesNotRefuseAToken(t *testing.T) {
	r := newRig(t, nil)
	for token, want := range map[string]int32{"good": 200, "bad": 401, "busy": 503} {
		if got := r.signIn(r.session(), token, "hub/devices/d1")[0]; got != want {
			t.Errorf("%s: %d, want %d", token, got, want)
		}
	}
}

func TestATokenOfAPolicyStandsForDevicesWithoutTheirOwn(t *testing.T) {
	r := newRig(t, nil)
	if got := r.signIn(r.session(), "another", "hub")[0]; got != 401 {
		t.Errorf("a token that is not for devices: %d", got)
	}
	if _, err := r.session().NewSender(r.ctx, "/devices/d1/messages/events", nil); err == nil {
		t.Fatal("a link without a token")
	}
	if got := r.signIn(r.session(), "shared", "hub")[0]; got != 200 {
		t.Fatalf("status %d", got)
	}
	r.signIn(r.session(), "own", "hub/devices/d2")
	links := map[string]*fakeLink{}
	for id, token := range map[string]string{"d1": "shared", "d2": "own"} {
		_, err := r.session().NewSender(r.ctx, "/devices/"+id+"/messages/events", nil)
		r.must(err)
		if links[id] = r.link(); links[id].cred.Token != token {
			t.Errorf("%s connects by %q", id, links[id].cred.Token)
		}
	}
	r.signIn(r.session(), "shared, later", "hub")
	if got := next(t, links["d1"].renewed); got != "shared, later" || len(links["d2"].renewed) > 0 {
		t.Errorf("d1 is renewed by %q, d2 %d times", got, len(links["d2"].renewed))
	}
	if _, err := r.session().NewSender(r.ctx, commandsAddress, nil); err == nil {
		t.Error("the token opens a link of services")
	}
}
