package gateway

import (
	"errors"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

func TestAPolicyTokenOfOneDeviceIsNotValidForItsDecodedID(t *testing.T) {
	r := newRig(t)
	p, _ := r.policies.Policy("device")
	token, err := credential.ParseToken(credential.Sign("hub.example.org/devices/a%2Bb", time.Now().Add(time.Hour), p.Keys.Primary, "device"))
	if err != nil {
		t.Fatal(err)
	}
	if err := r.gateway.covers(t.Context(), token, device.Ref{Device: "a+b"}); err != nil {
		t.Errorf("as the SDK for .NET spells a+b: %v", err)
	}
	r.MakeDevice(t, "a%2Bb")
	if err := r.gateway.covers(t.Context(), token, device.Ref{Device: "a+b"}); !errors.Is(err, credential.ErrAudience) {
		t.Errorf("when it is the token of another device: %v", err)
	}
	if err := r.gateway.covers(t.Context(), token, device.Ref{Device: "a%2Bb"}); err != nil {
		t.Errorf("for that device: %v", err)
	}
}
