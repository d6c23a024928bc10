package deviceactor

import (
	"testing"
	"time"

	"github.com/gemello/gemello/device"
)

func TestWhatAConnectionBeginsWith(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	for name, c := range map[string]struct {
		earlier uint32 // the expiry of a session whose connection ended a minute ago
		attach  attach
		want    Beginning
	}{
		"no persistent session":     {attach: attach{Expiry: 90}},
		"expired":                   {earlier: 30, attach: attach{Expiry: 90}, want: Beginning{Ends: true}},
		"clean start":               {earlier: 90, attach: attach{Expiry: 90, Clean: true}, want: Beginning{Ends: true}},
		"resumed":                   {earlier: 90, attach: attach{Expiry: 90}, want: Beginning{Resumed: true, Subscriptions: "a"}},
		"resumed for the last time": {earlier: 90, want: Beginning{Resumed: true, Subscriptions: "a", Ends: true}},
	} {
		d := deviceActor{
			system:  &System{now: func() time.Time { return now }},
			current: &c.attach,
			session: sessionState{generation: "g", expiry: c.earlier, subscriptions: "a", disconnectedAt: now.Add(-time.Minute)},
		}
		if got := d.beginSession(deviceInfo{Identity: device.Identity{GenerationID: "g"}}); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

// members is a hub whose other processes are all alive, or all dead.
type members struct {
	Owners
	dead bool
}

func (m members) Live(string) bool { return !m.dead }

func TestAnAnnouncedSessionYieldsOnlyToANewerConnection(t *testing.T) {
	other := connectedDevice{Connected: true, Session: "other"}
	for name, c := range map[string]struct {
		offset  int64 // of the announced session's record
		applied bool
		known   connectedDevice
		dead    bool
		current *attach // its record has the offset 5
		want    bool
	}{
		"the newest in the log":          {offset: 3, applied: true, known: connectedDevice{Connected: true, Session: "own"}},
		"a later one in the log":         {offset: 3, applied: true, known: other, want: true},
		"a later one of a dead process":  {offset: 3, applied: true, known: other, dead: true},
		"a later one that has ended":     {offset: 3, applied: true, known: connectedDevice{Session: "other"}},
		"an earlier one in the log":      {offset: 3, known: other},
		"the actor has a later one":      {offset: 3, current: &attach{Session: "other"}, want: true},
		"the actor has an earlier one":   {offset: 7, current: &attach{Session: "other"}},
		"the actor has the same session": {offset: 3, current: &attach{Session: "own"}},
		"not recorded yet":               {current: &attach{Session: "other"}},
	} {
		d := deviceActor{system: &System{owners: members{dead: c.dead}}, current: c.current, offset: 5}
		m := &resume{sessionAt: sessionAt{Session: "own", Offset: c.offset}, known: c.known, applied: c.applied}
		if got := d.isReplaced(m); got != c.want {
			t.Errorf("%s: replaced is %v, want %v", name, got, c.want)
		}
	}
}
