package devices

import (
	"strconv"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

func TestAForgetRecordWithATimeKeepsLaterTags(t *testing.T) {
	t.Parallel()
	ref, dated := device.Ref{Device: "d"}, partition.Header{Key: device.HeaderTagHistory, Value: []byte("1")}

	for _, isDeleted := range []bool{false, true} {
		f := newTimedFleet(t)
		move := func(site string) {
			f.now += windows.Second
			f.record(device.KindTwin, ref, `{"tags":{"site":"`+site+`"}}`, dated)
		}
		wantSites := func(want string) {
			t.Helper()
			stored, err := f.core.Remains(ref)
			f.must(err)
			if !isDeleted {
				doc, err := f.core.Get(ref)
				f.must(err)
				stored, _ = doc.Twin.MarshalBinary()
			}

			for _, site := range []string{"north", "south", "west"} {
				if has := strings.Contains(string(stored), site); has != strings.Contains(want, site) {
					t.Errorf("deleted: %t; the hub has %s: %t, and should have only %q", isDeleted, site, has, want)
				}
			}
		}

		f.send(device.KindIdentity, ref)
		move("north")
		move("south")
		erased := f.now.Millis()
		move("west")
		if isDeleted {
			f.send(device.KindDelete, ref, dated)
		}
		wantSites("north south west")

		f.record(KindForget, ref, strconv.FormatInt(erased, 10))
		wantSites("south west")

		f.record(KindForget, ref, "")
		wantSites(map[bool]string{false: "west", true: ""}[isDeleted])
	}
}
