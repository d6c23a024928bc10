package devices

import (
	"testing"

	"github.com/gemello/gemello/device"
)

func (f *fleet) wantVerdict(offset int64, list string, want device.Verdict) {
	f.t.Helper()
	if got, err := f.core.Verdict(device.LoggedRequest{Offset: offset, RefusalList: list}); err != nil || got != want {
		f.t.Errorf("offset %d: %+v, %v; want %+v", offset, got, err, want)
	}
}

func TestRefusalsAreStoredButNotRestored(t *testing.T) {
	f := newFleet(t)
	f.apply(device.KindDelete, "d1", "") // of an earlier release
	reason := f.apply(device.KindDelete, "d1", "", device.HeaderRefusalList, "u").Err.Error()
	f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0), device.HeaderRefusalList, "u")
	f.flush()
	f.open(3)
	f.wantVerdict(0, "", device.Verdict{})
	f.wantVerdict(1, "u", device.Verdict{Known: true, Refused: reason})
	f.wantVerdict(2, "u", device.Verdict{Known: true})
	f.wantVerdict(3, "u", device.Verdict{})
	for key, want := range map[string]string{"/Xu": "\x01\x02\x00", "/Xu0000000000000001": reason} {
		if got := string(f.state[key]); got != want {
			t.Errorf("%s is %q, want %q", key, got, want)
		}
		if restored, _, _, err := Restored(key, f.state[key], 0, &RestoredWork{}); restored != nil || err != nil {
			t.Errorf("%s is restored: %q, %v", key, restored, err)
		}
	}
}

func TestDevicesPushOutOnlyTheirOwnRefusals(t *testing.T) {
	f := newFleet(t)
	refuse := func(actor string) device.Verdict {
		list := RefusalListOf(AuditHeaders(device.Audit{Actor: actor}))
		return device.Verdict{Known: true, Refused: f.apply(device.KindReported, "d1", "{}", device.HeaderRefusalList, list).Err.Error()}
	}
	refused := refuse("admin")
	for range maxRefusals + forgetRefusals + 1 {
		refuse("device:d1")
	}
	f.wantVerdict(0, "u", refused)
	f.wantVerdict(2*forgetRefusals, "d", device.Verdict{})
	f.wantVerdict(2*forgetRefusals+1, "d", refused)
	if f.commit(); len(f.state) > maxRefusals {
		t.Errorf("%d values are stored", len(f.state))
	}
}
