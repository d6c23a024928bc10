package admission

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

func TestAPolicyTokenOfOneDeviceIsNotValidForItsDecodedID(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	p, _ := r.policies.Policy("device")
	token, err := credential.ParseToken(credential.Sign("hub.example.org/devices/a%2Bb", time.Now().Add(time.Hour), p.Keys.Primary, "device"))
	if err != nil {
		t.Fatal(err)
	}
	if err := r.hub.covers(t.Context(), token, device.Ref{Device: "a+b"}); err != nil {
		t.Errorf("as the SDK for .NET spells a+b: %v", err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	// The read of the other identity may still succeed, so nil is right too.
	if err := r.hub.covers(ended, token, device.Ref{Device: "a+b"}); err != nil && !errors.Is(err, device.ErrBusy) {
		t.Errorf("when the other identity cannot be read: %v", err)
	}
	r.MakeDevice(t, "a%2Bb")
	if err := r.hub.covers(t.Context(), token, device.Ref{Device: "a+b"}); !errors.Is(err, credential.ErrAudience) {
		t.Errorf("when it is the token of another device: %v", err)
	}
	if err := r.hub.covers(t.Context(), token, device.Ref{Device: "a%2Bb"}); err != nil {
		t.Errorf("for that device: %v", err)
	}
}
