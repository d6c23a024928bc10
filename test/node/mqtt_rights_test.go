package node

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features/pubsub/rightsapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/rawmqtt"
)

// rightsRig is a broker with an operator who sends probes. Every client may read the topic "end", which
// follows the probes, so that a test knows without waiting which of them a client does not get.
type rightsRig struct {
	*wiretest.Client
	secrets  map[string]string
	operator *wiretest.Frames
}

func newRightsRig(t *testing.T) *rightsRig {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	r := &rightsRig{Client: newWireNode(t, func(c *config.Config) { c.MQTT.Broker, c.MQTT.Generic = true, true }), secrets: map[string]string{}}
	r.allow(`"devices":"*","subscribe":["end"]`)
	r.createUser("ops", `"role":"operator"`)
	r.operator = r.join(r.user("ops"))
	return r
}

func (r *rightsRig) allow(members string) (id string) {
	return wiretest.AnswerOf[rightsapi.Rule](r.Node, "POST", "/mqtt/rules", "{"+members+"}").ID
}

func (r *rightsRig) createUser(name, members string) {
	r.secrets[name] = wiretest.AnswerOf[struct{ Secret string }](r.Node, "POST", "/users", fmt.Sprintf(`{"name":%q,%s}`, name, members)).Secret
	r.allow(fmt.Sprintf(`"user":%q,"subscribe":["end"]`, name))
}

func (r *rightsRig) user(name string) wiretest.Hello {
	return wiretest.Hello{ID: name, User: name, Password: r.secrets[name]}
}

func (r *rightsRig) setKind(id, kind string) {
	r.Want(200, "PATCH", "/twins/"+id+wiretest.ServiceVersion, fmt.Sprintf(`{"tags":{"kind":%q}}`, kind))
}

// join connects a client, and subscribes it to filters.
func (r *rightsRig) join(h wiretest.Hello, filters ...string) *wiretest.Frames {
	r.T.Helper()
	var c *wiretest.Frames
	hubtest.Eventually(r.T, "the broker to start", func() bool { c = r.Answered(h); return c.Code != 3 })
	if c.Code != 0 {
		r.T.Fatalf("%s: CONNACK %d", h.ID, c.Code)
	}
	if len(filters) > 0 && slices.ContainsFunc(c.Subscribe(1, filters...), func(code byte) bool { return code != 1 }) {
		r.T.Fatalf("%s: a subscription to %q is not granted", h.ID, filters)
	}
	return c
}

// probe lets a client publish to topics, and returns the topics that each reader has got since the last probe.
func (r *rightsRig) probe(from *wiretest.Frames, topics string, readers ...*wiretest.Frames) (got []string) {
	r.T.Helper()
	for _, topic := range strings.Fields(topics) {
		from.Publish(topic, "{}")
	}
	r.operator.Publish("end", "{}")
	for _, c := range readers {
		var seen []string
		for m := c.Received(); m.Topic != "end"; m = c.Received() {
			seen = append(seen, m.Topic)
		}
		got = append(got, strings.Join(seen, " "))
	}
	return got
}

func (r *rightsRig) expect(what string, from *wiretest.Frames, topics string, reader *wiretest.Frames, want string) {
	r.T.Helper()
	if got := r.probe(from, topics, reader)[0]; got != want {
		r.T.Errorf("%s: %s got %q, want %q", what, reader.ID, got, want)
	}
}

func TestEachKindOfMQTTClientAgainstEachKindOfRule(t *testing.T) {
	t.Parallel()
	r := newRightsRig(t)
	const limited = `"role":"viewer","topics":["t"]`
	for name, members := range map[string]string{"root": `"role":"admin"`, "guest": `"role":"viewer"`, "node-red": limited, "z2m": limited} {
		r.createUser(name, members)
	}
	for _, id := range []string{"plug", "plug/agent", "z2m", "lamp", "cmnd", "zigbee2mqtt", "results", "devices", "+", "$app"} {
		r.Device(id)
	}
	r.setKind("lamp", "lamp")
	r.setKind("+", "lamp")
	r.allow(`"device":"z2m","publish":["zigbee2mqtt/#"],"subscribe":["zigbee2mqtt/#"]`)
	r.allow(`"device":"plug/agent","publish":["agents/x"],"subscribe":["end"]`)
	r.allow(`"devices":"tags.kind = 'lamp'","subscribe":["lights/{id}/#"]`)
	r.allow(`"user":"node-red","publish":["cmnd/#"],"subscribe":["+/lamp/x"]`)
	r.Must("PUT", "/topics/rows", `{}`)
	r.Must("PUT", "/sinks/live", `{"topic":"rows","mqtt":"results/{{deviceId}}"}`)

	const own, all = "cmnd/plug/x plug/x", "cmnd/plug/x plug/x zigbee2mqtt/x lights/lamp/x lights/plug/x results/x devices/x agents/x $app/x"
	device := func(id string) wiretest.Hello { return wiretest.Hello{ID: id} }
	cases := []struct {
		hello              wiretest.Hello
		publish, subscribe string
	}{
		{r.user("root"), all, all},
		{r.user("guest"), "", all},
		{r.user("node-red"), "cmnd/plug/x", "lights/lamp/x"},
		{r.user("z2m"), "", ""},
		{device("plug"), own, own},
		{device("plug/agent"), "agents/x", ""},
		{device("z2m"), "zigbee2mqtt/x", "zigbee2mqtt/x"},
		{device("lamp"), "", "lights/lamp/x"},
		{device("cmnd"), "", ""},
		{device("zigbee2mqtt"), "", ""},
		{device("results"), "", ""},
		{device("devices"), "", ""},
		{device("+"), "", ""},
		{device("$app"), "", ""},
	}
	var clients []*wiretest.Frames
	for _, tc := range cases {
		clients = append(clients, r.join(tc.hello, "#", "$app/#"))
	}
	for i, got := range r.probe(r.operator, all, clients...) {
		if got != cases[i].subscribe {
			t.Errorf("client %d, %s, has read %q, want %q", i, clients[i].ID, got, cases[i].subscribe)
		}
	}
	for i, tc := range cases {
		r.expect(fmt.Sprintf("from client %d, %s", i, tc.hello.ID), clients[i], all, clients[0], tc.publish)
	}

	refusals := wiretest.AnswerOf[struct{ Refusals []api.RefusedSignIn }](r.Node, "GET", "/refusals?device=lamp", "").Refusals
	for action, filter := range map[string]string{"publish": "'zigbee2mqtt/#'", "subscribe": "'$app/#'"} {
		if !slices.ContainsFunc(refusals, func(e api.RefusedSignIn) bool {
			return e.Denied == action && !e.Resolved && strings.HasSuffix(e.Reason, "gemello mqtt allow --device lamp --"+action+" "+filter)
		}) {
			t.Errorf("no refusal to %s in %+v", action, refusals)
		}
	}
}

func TestMQTTRightsAreCheckedAtDelivery(t *testing.T) {
	t.Parallel()
	r := newRightsRig(t)
	r.Device("lamp")
	r.Device("plug")

	// Queued and retained messages.
	const retain = 1
	rule := r.allow(`"device":"lamp","subscribe":["a/#"]`)
	lamp := r.join(wiretest.Hello{ID: "lamp", Persist: true}, "a/#", "cmnd/lamp/#", "end")
	lamp.Leave()
	for _, topic := range []string{"a/x", "cmnd/lamp/x"} {
		r.operator.Send(wiretest.PublishPacket(rawmqtt.QoS1|retain, topic, 7, "{}"))
		r.operator.Acked(7)
	}
	r.Must("DELETE", "/mqtt/rules/"+rule, "")
	lamp = r.join(wiretest.Hello{ID: "lamp", Persist: true})
	r.expect("queued", nil, "", lamp, "cmnd/lamp/x")
	lamp.Subscribe(1, "+/#")
	lamp.Subscribe(1, "$share/g/lights/#")
	if got := lamp.Received().Topic; got != "cmnd/lamp/x" {
		t.Errorf("the first retained message is %s", got)
	}
	r.expect("retained and shared", r.operator, "lights/plug", lamp, "")
	lamp.Leave()

	// Changes of rules and tags within an open connection.
	lamp = r.join(wiretest.Hello{ID: "lamp"}, "lights/#", "end")
	r.setKind("lamp", "lamp")
	rule = r.allow(`"devices":"tags.kind = 'lamp'","subscribe":["lights/{id}"]`)
	await := func(what, want string) {
		hubtest.Eventually(t, what, func() bool { return r.probe(r.operator, "lights/plug lights/lamp", lamp)[0] == want })
	}
	await("the new rule", "lights/lamp")
	r.setKind("lamp", "heater")
	await("the loss of the tag", "")
	r.setKind("lamp", "lamp")
	await("the return of the tag", "lights/lamp")
	r.Must("DELETE", "/mqtt/rules/"+rule, "")
	await("the end of the rule", "")

	// Wills: the first device loses its right while it is connected, and the second keeps its right.
	observer := r.join(wiretest.Hello{ID: "observer", User: "ops", Password: r.secrets["ops"]}, "wills/#", "end")
	rule = r.allow(`"device":"plug","publish":["wills/#"]`)
	r.allow(`"device":"lamp","publish":["wills/#"]`)
	r.join(wiretest.Hello{ID: "plug", Will: "wills/plug", WillBody: "{}"})
	lamp = r.join(wiretest.Hello{ID: "lamp", Will: "wills/lamp", WillBody: "{}"})
	r.Must("DELETE", "/mqtt/rules/"+rule, "")
	r.join(wiretest.Hello{ID: "plug"}) // ends the connection with the will
	lamp.Conn.Close()
	if got := observer.Received().Topic; got != "wills/lamp" {
		t.Errorf("the first will is %s", got)
	}
	r.expect("wills", nil, "", observer, "")

	// Users who lose their secret.
	for name, change := range map[string][2]string{"rotated": {"POST", "/rotate"}, "deleted": {"DELETE", ""}} {
		r.createUser(name, `"role":"operator"`)
		h := r.user(name)
		h.Will, h.WillBody = "wills/"+name, "{}"
		c := r.join(h)
		r.Must(change[0], "/users/"+name+change[1], "")
		c.Ended()
		if code := r.Answered(h).Code; code == 0 {
			t.Errorf("the %s user signs in with the old secret", name)
		}
	}
	r.expect("wills of revoked users", nil, "", observer, "")
}
