package amqp

import "testing"

// The Java SDK puts every token of a module under the name of the module's device.
func TestAModulesTokenUnderItsDevicesNameIsOnlyForTheModule(t *testing.T) {
	const token = "SharedAccessSignature sr=hub/devices/d/modules/m&sig=AAAA&se="
	r := newRig(t, nil)
	if got := r.signIn(r.session(), token+"1", "hub/devices/d")[0]; got != 200 {
		t.Fatalf("status %d", got)
	}
	for _, address := range []string{"/devices/d/messages/events", "/devices/d/modules/sibling/messages/events"} {
		if _, err := r.session().NewSender(r.ctx, address, nil); err == nil {
			t.Errorf("the module's token opened %s", address)
		}
	}
	_, err := r.session().NewSender(r.ctx, "/devices/d/modules/m/messages/events", nil)
	r.must(err)
	l := r.link()
	if l.cred.DeviceID != "d" || l.cred.ModuleID != "m" || l.cred.Token != token+"1" {
		t.Errorf("%+v", l.cred)
	}
	r.signIn(r.session(), token+"2", "hub/devices/d")
	if got := next(t, l.renewed); got != token+"2" {
		t.Errorf("renewed with %s", got)
	}
}

func TestAPolicysTokenForADeviceIsAlsoForItsModules(t *testing.T) {
	const own = "SharedAccessSignature sr=hub/devices/d&sig=AAAA&se=1"
	const policy, module = own + "&skn=device", "/devices/d/modules/m/messages/events"
	r := newRig(t, nil)
	r.signIn(r.session(), own, "hub/devices/d")
	if _, err := r.session().NewSender(r.ctx, module, nil); err == nil {
		t.Error("the device's own token opened a link of a module")
	}
	r.signIn(r.session(), policy, "hub/devices/d")
	_, err := r.session().NewSender(r.ctx, module, nil)
	r.must(err)
	l := r.link()
	r.signIn(r.session(), policy+"2", "hub/devices/d")
	if got := next(t, l.renewed); l.cred.Token != policy || got != policy+"2" {
		t.Errorf("connected with %s, renewed with %s", l.cred.Token, got)
	}
}
