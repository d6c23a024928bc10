package bridge

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/eclipse/paho.golang/packets"
)

// The bridge shows the name of a rejection's code instead of the broker's own text. So the test
// uses that name as the password, to get the password into the error.
func TestErrorsOmitThePassword(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var server sync.WaitGroup
	defer server.Wait()
	defer l.Close()
	server.Go(func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			if _, err := packets.ReadPacket(c); err == nil {
				rejection := packets.Connack{ReasonCode: packets.ConnackNotAuthorized, Properties: &packets.Properties{}}
				_, _ = rejection.WriteTo(c) // after a failure, the bridge tries again
			}
			c.Close()
		}
	})
	o := options()
	o.Broker, o.User, o.PasswordFile = "mqtt://"+l.Addr().String(), "u", filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(o.PasswordFile, []byte("Not authorized"), 0o600); err != nil {
		t.Fatal(err)
	}
	br, stop := start(t, o)
	defer stop()
	var cause string
	eventually(t, "the broker has rejected the bridge", func() bool {
		cause = br.status().Cause
		return strings.Contains(cause, errRejected.Error())
	})
	if !strings.Contains(cause, "***") || strings.Contains(cause, "authorized") {
		t.Errorf("the cause is %q", cause)
	}
}
