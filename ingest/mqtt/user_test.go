package mqtt

import (
	"bytes"
	"crypto/tls"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

func TestAUserSignsInWithoutTheHub(t *testing.T) {
	f := startBroker(t)
	forwarded := property(propUser, "k", "v")
	c, s := f.user(hello{
		level: level5, id: "flow 1", props: []byte{propSessionExpiry, 0, 0, 0, 60, propReceiveMaximum, 0, 7},
		will: "flows/1", willBody: "gone", flags: 2<<3 | 0x20, willProp: slices.Concat([]byte{propWillDelay, 0, 0, 0, 5}, forwarded, []byte{propMessageExpiry, 0, 0, 0, 9}),
	})
	want := bus.Hello{
		Who: bus.Principal{Kind: bus.User, Name: "anna"}, Secret: userSecret, ClientID: "flow 1", CleanStart: true, SessionExpiry: 60, Window: 7,
		Will:    &bus.Will{Delay: 5, Message: bus.Message{Topic: "flows/1", Payload: []byte("gone"), Properties: forwarded, Expiry: 9, Expires: true, QoS: 2, Retain: true}},
		Version: "5", Listener: "mqtt", Remote: ingest.AddrPort(c.Conn.LocalAddr()),
	}
	if !reflect.DeepEqual(s.hello, want) {
		t.Errorf("got %+v with the will %+v", s.hello, s.hello.Will)
	}
	take(f.fixture, s.resumes, "Resume")
	c.Send(frame(0xe0, []byte{0}, block([]byte{propSessionExpiry, 0, 0, 0, 9})))
	if got := take(f.fixture, s.ended, "farewell"); !reflect.DeepEqual(got, bus.Farewell{Reason: ingest.ReasonClient, SessionExpiry: 9}) {
		t.Errorf("farewell %+v", got)
	}

	c, connack := f.connect(hello{user: "anna", password: userSecret, persist: true})
	c.Conn.Close()
	if got := take(f.fixture, f.session().ended, "farewell"); connack.Body[0] != 1 || !got.Will || got.SessionExpiry != device.NeverExpires {
		t.Errorf("CONNACK %x, farewell %+v", connack.Body, got)
	}
	if len(f.hub.links) > 0 {
		t.Error("the hub has admitted a user as a device")
	}
}

func TestAUserWithoutAClientIDGetsAUniqueOne(t *testing.T) {
	f := startBroker(t)
	_, first := f.user(hello{id: "-"})
	_, connack := f.connect(hello{level: level5, id: "-", user: "anna", password: userSecret, persist: true})
	id := f.session().hello.ClientID
	if id == "" || id == first.hello.ClientID || !bytes.Contains(connack.Body, property(propAssignedClientID, id)) {
		t.Errorf("the IDs are %q and %q, and CONNACK is %q", first.hello.ClientID, id, connack.Body)
	}
	if !bytes.Contains(connack.Body, []byte{propTopicAliasMax, 0, maxAliases}) || bytes.Contains(connack.Body, []byte{propSharedSubscripts, 0}) {
		t.Errorf("CONNACK %x does not announce the broker's capabilities", connack.Body)
	}
}

func TestRefusedUsersAreToldWhy(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*Options)
		hello  hello
		code   byte
		reason string
	}{
		"no broker":         {change: func(o *Options) { o.Broker = nil }, code: connNotAuthorized, reason: "mqtt.broker: true"},
		"no TLS":            {change: func(o *Options) { o.PasswordsWithoutTLS = false }, code: connNotAuthorized, reason: "mqtt.passwords_without_tls"},
		"IP filter":         {change: func(o *Options) { o.AcceptsUser = func(netip.Addr) bool { return false } }, code: connNotAuthorized, reason: "IP filter"},
		"wrong secret":      {hello: hello{password: wrongSecret}, code: connNotAuthorized, reason: "wrong secret"},
		"secret as name":    {hello: hello{user: userSecret}, code: connMalformed, reason: "looks like a secret"},
		"secret as ID":      {hello: hello{id: "a-" + userSecret}, code: connIDRejected, reason: "contains a secret"},
		"long client ID":    {hello: hello{id: strings.Repeat("x", 257)}, code: connIDRejected, reason: "at most 256"},
		"persistent, no ID": {hello: hello{id: "-", persist: true}, code: connIDRejected, reason: "needs a client ID"},
		"Azure's will":      {hello: hello{level: level5, will: events}, code: codeTopicName, reason: "Azure"},
	} {
		t.Run(name, func(t *testing.T) {
			f := startBroker(t, func(o *Options) {
				if tt.change != nil {
					tt.change(o)
				}
			})
			if tt.hello.user == "" {
				tt.hello.user = "anna"
			}
			if tt.hello.password == "" {
				tt.hello.password = userSecret
			}
			c := f.dial()
			c.Send(tt.hello.packet())
			if connack := c.Expect(typeConnack).Body; connack[1] != tt.code {
				t.Errorf("CONNACK %x, want the code %x", connack, tt.code)
			}
			r := f.refused(tt.reason)
			if !strings.HasPrefix(r.Client, "user ") || strings.Contains(r.Client+r.Err.Error(), "gemello_") || len(f.log.lines("gemello_")) > 0 {
				t.Errorf("the refusal of %q names no user, or shows a secret: %v", r.Client, f.log.lines(""))
			}
		})
	}
}

func TestAChangedIPFilterDisconnectsOnlyUsers(t *testing.T) {
	var rejects atomic.Bool
	f := startBroker(t, func(o *Options) { o.AcceptsUser = func(netip.Addr) bool { return !rejects.Load() } })
	user, _ := f.user(hello{level: level5})
	plug, _, _ := f.device(hello{})
	user.Ping()
	rejects.Store(true)
	f.s.RecheckUsers()
	if code := user.closed(); code != codeAdministrative {
		t.Errorf("DISCONNECT %x", code)
	}
	plug.Ping()
}

func TestAUserCannotPublishOutsideItsRights(t *testing.T) {
	f := startBroker(t)
	for _, level := range []byte{level311, level5} {
		c, s := f.user(hello{level: level})
		for topic, code := range map[string]byte{
			"forbidden/a": codeNotAuthorized, events: codeNotAuthorized, "$iothub/twin/GET/?$rid=1": codeNotAuthorized,
			"$iothub/methods/res/200/?$rid=1": codeNotAuthorized, "a/+": codeTopicName, "$SYS/a": codeTopicName, strings.Repeat("a/", 5000): codeTopicName,
		} {
			if level == level311 {
				code = codeSuccess
			}
			c.Send(c.publishPacket(0, topic, 0, nil, "x"), c.publishPacket(2, topic, 1, nil, "x"))
			if got := c.Acked(1); got != code {
				t.Errorf("level %d, %.30s: PUBACK %x, want %x", level, topic, got, code)
			}
		}
		c.publish(2, "allowed", 2, "x")
		c.Acked(2)
		if got := f.shared(s, 1); got[0].Topic != "allowed" {
			t.Errorf("subscribers get %+v", got)
		}
	}
}

func TestADeviceSignsInWithItsCertificateAlone(t *testing.T) {
	f := startBroker(t)
	addr := serveTLS(t, f.fixture)
	for commonName, want := range map[string]string{"plug-1": "plug-1", "Vendor Certificate": "DVES_1A"} {
		nc, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{certificate(t, commonName)}}) //nolint:gosec // the server is this test
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { nc.Close() })
		c := f.clientOn(nc, level311)
		c.Send(hello{id: "DVES_1A", noUser: true}.packet())
		c.expectBytes([]byte{typeConnack << 4, 2, 0, 0})
		if cred := f.link().cred; cred.DeviceID != want || cred.Key != "" || len(cred.PeerCertificates) != 1 || f.session().hello.Who.Name != want {
			t.Errorf("%s signs in with %+v", commonName, cred)
		}
	}
	if _, connack := f.signIn(addr, hello{noUser: true}); connack[1] != connMalformed {
		t.Errorf("without a certificate: CONNACK %x", connack)
	}
}
