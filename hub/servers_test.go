package hub

import (
	"crypto/tls"
	"testing"

	"github.com/gemello/gemello/hub/listen"
)

func TestAdminSpeaksTLSOffLoopback(t *testing.T) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	n := &nodeServers{Env: &Env{TLS: c, Listeners: &listen.Listeners{All: []*listen.Listener{{Name: "admin", Loopback: true}, {Name: "https", Loopback: true}}}}}
	if n.tlsOf("admin") != nil || n.tlsOf("https") != c {
		t.Error("on loopback")
	}
	n.Env.Listeners.All[0].Loopback = false
	if n.tlsOf("admin") != c {
		t.Error("the admin token would cross the network in clear")
	}
}
