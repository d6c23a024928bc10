package admission

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

func TestRefusalsSayWhatToDo(t *testing.T) {
	r := newRig(t)
	r.MakeDevice(t, "d1")
	no := func(c ingest.Credentials) error {
		t.Helper()
		_, err := r.hub.Connect(t.Context(), c, nil)
		if !errors.Is(err, ingest.ErrUnauthorized) {
			t.Fatalf("%+v: %v", c, err)
		}
		return err
	}
	proofless := no(ingest.Credentials{DeviceID: "d1"})
	malformed := no(ingest.Credentials{DeviceID: "d1", Token: "secret"})
	unknown := no(ingest.Credentials{DeviceID: "node-red", Key: "password"})
	r.hub.Accepts = func(netip.Addr) bool { return false }
	filtered := no(ingest.Credentials{DeviceID: "d1", Remote: netip.MustParseAddrPort("192.0.2.1:5000")})
	for _, x := range []struct {
		cause string
		err   error
		want  string
	}{
		{"unauthorized", proofless, "the device sent neither a SAS token nor a client certificate; configure the device with its connection string"},
		{"unauthorized", malformed, "malformed SAS token: the token must start with SharedAccessSignature; configure the device to send a complete SAS token"},
		{"unauthorized", unknown, "gemello device create ID; to sign in as a user instead, send the secret"},
		{"unauthorized", filtered, "the IP filter rejects the address 192.0.2.1; check the rules with gemello ipfilter list"},
		{"unauthorized", errors.New("unauthorized"), "the device was disabled, or its token expired, while it was connecting"},
		{"busy", &ingest.Throttled{What: "new connections"}, "the rate limit for new connections was exceeded; try again in 0s; the device can retry later"},
		{"unavailable", fmt.Errorf("ask the device: %w", context.DeadlineExceeded), "; the device can retry"},
		{"unauthorized", fmt.Errorf("%w: %w", ingest.ErrUnauthorized, device.Ref{Device: "d", Module: "m"}.NotFound()), "module not found: d/m; fix the module ID that the client uses"},
		{"tls", errors.New("TLS handshake: remote error: tls: unknown certificate authority"), "; the client does not trust the hub"},
		{"tls", errors.New("TLS handshake: remote error: tls: bad certificate"), "Mbed TLS (ESP32) needs the current ca.pem"},
		{"tls", errors.New("TLS handshake: tls: client offered only unsupported versions: [301]"), `; search the node's log for "rejected a TLS client"`},
		{"user_name", errors.New("the MQTT user name is missing; use HOST/d/?api-version=2021-04-12"), "the MQTT user name is missing; use HOST/d/?api-version=2021-04-12"},
	} {
		fact, next := Explain(&ingest.Refusal{Cause: x.cause, Err: x.err})
		if got := fact + "; " + next; !strings.Contains(got, x.want) {
			t.Errorf("%s\nwant %s", got, x.want)
		}
	}
}
