package devices

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// randomSession applies one record about the sessions of a few devices and modules.
func (f *fleet) randomSession(r *rand.Rand) {
	id := fmt.Sprintf("d%02d", r.IntN(3))
	headers := []string{device.HeaderSession, fmt.Sprintf("s%d", r.IntN(3))}
	headers = append(headers, []string{device.HeaderModule, "m1"}[:2*r.IntN(2)]...)
	expiry := []string{device.HeaderExpiry, []string{"4294967295", "60", "0", "soon"}[r.IntN(4)]}
	switch r.IntN(6) {
	case 0, 1, 2:
		headers = append(headers, []string{device.HeaderClean, "true"}[:2*r.IntN(2)]...)
		f.apply(device.KindConnected, id, "", append(headers, expiry...)...)
	case 3:
		f.apply(device.KindDisconnected, id, "", append(headers, expiry[:2*r.IntN(2)]...)...)
	default:
		f.apply(device.KindSubscribed, id, strings.Repeat("s", r.IntN(4)), headers...)
	}
}

const never = "4294967295"

func (f *fleet) session(id string) *device.PersistentSession {
	f.t.Helper()
	d, err := f.core.Get(device.Ref{Device: id})
	if err != nil || d == nil {
		f.t.Fatalf("device %s: %v, %v", id, d, err)
	}
	return d.Persistent
}

func TestWhatOutlivesAConnection(t *testing.T) {
	connect := func(session string, more ...string) []string {
		return append([]string{device.KindConnected, "", device.HeaderSession, session}, more...)
	}
	leave := func(session string, more ...string) []string {
		return append([]string{device.KindDisconnected, "", device.HeaderSession, session}, more...)
	}
	subscribe := func(session, what string) []string {
		return []string{device.KindSubscribed, what, device.HeaderSession, session}
	}
	lasting := []string{device.HeaderExpiry, never}
	for rule, tt := range map[string]struct {
		records [][]string
		want    string // expiry and subscriptions
		waits   int64
	}{
		"its subscriptions":                       {[][]string{connect("s1", lasting...), subscribe("s1", "a"), leave("s1")}, never + " a", 1},
		"also to the next one":                    {[][]string{connect("s1", lasting...), subscribe("s1", "a"), connect("s2", lasting...)}, never + " a", 0},
		"the newest subscriptions":                {[][]string{connect("s1", lasting...), subscribe("s1", "a"), subscribe("s1", "")}, never + " ", 0},
		"a session without any":                   {[][]string{connect("s1", lasting...), leave("s1")}, never + " ", 1},
		"nothing when it ends with it":            {[][]string{connect("s1"), subscribe("s1", "a"), leave("s1")}, "", 0},
		"nothing of an earlier one then":          {[][]string{connect("s1", lasting...), subscribe("s1", "a"), connect("s2")}, "", 0},
		"nothing of an earlier one after a clean": {[][]string{connect("s1", lasting...), subscribe("s1", "a"), connect("s2", append(lasting, device.HeaderClean, "true")...)}, never + " ", 0},
		"the expiry of the last connection":       {[][]string{connect("s1", lasting...), subscribe("s1", "a"), connect("s2", device.HeaderExpiry, "7"), leave("s2")}, "7 a", 1},
		"the expiry of the goodbye":               {[][]string{connect("s1", lasting...), subscribe("s1", "a"), leave("s1", device.HeaderExpiry, "7")}, "7 a", 1},
		"nothing after a goodbye for good":        {[][]string{connect("s1", lasting...), subscribe("s1", "a"), leave("s1", device.HeaderExpiry, "0")}, "", 0},
		"nothing that another one says":           {[][]string{connect("s1", lasting...), subscribe("s0", "a"), leave("s0", device.HeaderExpiry, "0")}, never + " ", 0},
	} {
		t.Run(rule, func(t *testing.T) {
			f := newFleet(t)
			f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
			for _, r := range tt.records {
				f.apply(r[0], "d1", r[1], r[2:]...)
			}
			got := ""
			if s := f.session("d1"); s != nil {
				got = fmt.Sprint(s.Expiry, " ", s.Subscriptions)
			}
			if got != tt.want || f.core.sessions != tt.waits {
				t.Errorf("left is %q, %d wait; want %q, %d", got, f.core.sessions, tt.want, tt.waits)
			}
			f.apply(device.KindDelete, "d1", "")
			f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
			if s := f.session("d1"); s != nil || f.core.sessions != 0 {
				t.Errorf("who was made again has %+v; %d wait", s, f.core.sessions)
			}
		})
	}
}

func TestSubscriptionsThatAreNotKept(t *testing.T) {
	f := newFleet(t)
	wantErr(t, f.apply(device.KindSubscribed, "d1", "a", device.HeaderSession, "s1"), device.ErrNotFound)
	f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
	wantErr(t, f.apply(device.KindSubscribed, "d1", "a", device.HeaderSession, "s1"), ErrSession)
	f.apply(device.KindConnected, "d1", "", device.HeaderSession, "s1", device.HeaderExpiry, "9")
	wantErr(t, f.apply(device.KindSubscribed, "d1", "a", device.HeaderSession, ""), ErrSession)
	wantErr(t, f.apply(device.KindSubscribed, "d1", "a", device.HeaderSession, "s0"), ErrSession)
	wantErr(t, f.apply(device.KindSubscribed, "d1", strings.Repeat("a", device.MaxSubscriptions+1), device.HeaderSession, "s1"), device.ErrTooLarge)
	wantErr(t, f.apply(device.KindSubscribed, "d1", strings.Repeat("a", device.MaxSubscriptions), device.HeaderSession, "s1"), nil)
	f.flush()
	f.open(int64(len(f.log)))
	if s := f.session("d1"); len(s.Subscriptions) != device.MaxSubscriptions {
		t.Errorf("%d bytes of subscriptions", len(s.Subscriptions))
	}
	f.commit()
	f.apply(device.KindConnected, "d1", "", device.HeaderSession, "s1", device.HeaderExpiry, "-1")
	if got := f.commit(); !slices.ContainsFunc(got, func(row string) bool { return strings.HasPrefix(row, `dead "d1"`) }) || f.session("d1") != nil {
		t.Errorf("a bad expiry: %q", got)
	}
}

// A core that crashes after any record and comes back from its store, or from the
// state topic, gives the next connection what the last one did not acknowledge:
// the same commands with the same packet ids, as the same deliveries.
func TestUnacknowledgedCommandsOutliveCrashes(t *testing.T) {
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 11))
		f := newFleet(t)
		f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
		type given struct {
			packet     uint16
			deliveries int
		}
		open := map[int64]given{} // what the client has not acknowledged
		ended := map[int64]bool{}
		session, flushed := "", 0
		receive := func(again bool) {
			got := f.receive("d1", session, 16)
			for _, c := range got {
				if ended[c.Sequence] {
					t.Fatalf("seed %d: %d was acknowledged and comes again", seed, c.Sequence)
				}
				if was, ok := open[c.Sequence]; ok != c.Again || ok && was != (given{c.Packet, c.Deliveries}) {
					t.Fatalf("seed %d: %d comes as %+v after %+v", seed, c.Sequence, c, was)
				}
				open[c.Sequence] = given{c.Packet, c.Deliveries}
			}
			if again && len(got) < len(open) {
				t.Fatalf("seed %d: %d commands come again, %d are open", seed, len(got), len(open))
			}
		}
		reconnect := func() {
			clean := session == ""
			session = fmt.Sprint("s", len(f.log))
			headers := []string{device.HeaderSession, session, device.HeaderExpiry, never}
			if clean {
				headers = append(headers, device.HeaderClean, "true")
			}
			f.apply(device.KindConnected, "d1", "", headers...)
			receive(true)
		}
		reconnect()
		for range 80 {
			switch r.IntN(8) {
			case 0, 1, 2:
				if f.queued("d1") < 16 {
					f.send("d1", "x")
				}
			case 3:
				receive(false)
			case 4:
				if d, err := f.core.Get(device.Ref{Device: "d1"}); err != nil {
					t.Fatal(err)
				} else if i := slices.IndexFunc(d.Queue.Commands(), func(c device.Command) bool { return c.Locked() }); i >= 0 {
					c := d.Queue.Commands()[i]
					wantErr(t, f.settle("d1", session, c.Lock, device.OutcomeComplete), nil)
					delete(open, c.Sequence)
					ended[c.Sequence] = true
				}
			case 5:
				f.apply(device.KindDisconnected, "d1", "", device.HeaderSession, session)
				reconnect()
			case 6:
				f.flush()
				flushed = len(f.log)
			case 7:
				f.commit()
				if r.IntN(2) == 0 {
					f.open(int64(flushed))
					f.replay(f.log[flushed:])
				} else {
					f.store = partitiontest.Memory{}
					f.open(0)
					f.restore(f.state)
					f.core.Skip(int64(len(f.log)))
					f.flush()
					flushed = len(f.log)
				}
				// Some time goes by before it is back: locks end on the way.
				if r.IntN(2) == 0 {
					for range 70 {
						f.log = append(f.log, partition.Record{Offset: int64(len(f.log)), Arrival: partitiontest.Base + windows.Tick(len(f.log))*windows.Second, Key: []byte("/x"),
							Headers: []partition.Header{{Key: device.HeaderKind, Value: []byte(device.KindSetting)}}})
						f.feed(f.log[len(f.log)-1])
					}
					f.apply(device.KindDue, "d1", "")
				}
				reconnect()
			}
		}
	}
}

func FuzzSessionBytes(f *testing.F) {
	f.Add(appendSession(nil, nil))
	f.Add(appendSession(nil, &device.PersistentSession{Expiry: device.NeverExpires, Subscriptions: "\x01\x06\x00"}))
	f.Fuzz(func(t *testing.T, b []byte) {
		s, rest, ok := cutSession(b)
		if ok && string(append(appendSession(nil, s), rest...)) != string(b) {
			t.Errorf("%x became %+v and %x", b, s, rest)
		}
		if n, err := decodeSessions(b); err == nil && string(appendSessions(nil, n)) != string(b) {
			t.Errorf("%x became %d", b, n)
		} else if err != nil && !errors.Is(err, partition.ErrCorrupt) {
			t.Error(err)
		}
	})
}
