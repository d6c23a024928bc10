package state

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

func TestExactBytes(t *testing.T) {
	ref := Ref{Key{bus.User, "u", "c"}, 7}
	const who = `"kind":2,"name":"u","clientId":"c","conn":7`
	message := &Message{Message: bus.Message{
		Topic: "a/b", Payload: []byte("ON"), Properties: []byte{1, 1}, Expiry: 9, Expires: true, QoS: 1, Retain: true, From: ref.Who(), ClientID: "c"}, Conn: 7}
	s := New()
	for i, c := range []struct {
		record Record
		want   string
	}{
		{&Connect{Ref: ref, Process: "p", Generation: "g", Clean: true, Expiry: 60, Will: &Will{Record: []byte{1}, Delay: 2, Bag: "b", Telemetry: []byte{3}}},
			"\x01c{" + who + `,"process":"p","generation":"g","clean":true,"expiry":60,"will":{"record":"AQ==","delay":2,"bag":"b","telemetry":"Aw=="}}`},
		{&Subscribe{Ref: ref, Add: []Filter{{"$share/g/a/#", 3, 1, false, true}}, Remove: []string{"x"}},
			"\x01s{" + who + `,"add":[{"filter":"$share/g/a/#","id":3,"qos":1,"retainAsPublished":true}],"remove":["x"]}`},
		{message, "\x01m\x1d\x02\x00\x00\x00\x09\x00\x00\x00\x00\x00\x00\x00\x07\x01\x01\x03\x02uca/b\x01\x01ON"},
		{&Progress{[]Position{{Ref: ref, Next: 2}}}, "\x01p{\"sessions\":[{" + who + `,"next":2}]}`},
		{&Evict{ref}, "\x01v{" + who + "}"},
		{&Disconnect{ref, 60, Delayed, 2, []Inflight{{1, 2, true, true, 0}}, []uint16{5}, nil, nil},
			"\x01d{" + who + `,"expiry":60,"will":"delayed","next":2,"inflight":[{"offset":1,"qos":2,"retained":true,"received":true}],"unreleased":[5]}`},
		{&Discard{ref}, "\x01w{" + who + "}"},
		{&Gone{"p"}, "\x01g{\"process\":\"p\"}"},
		{&End{Ref{ref.Key, 8}}, "\x01e{" + who[:len(who)-1] + "8}"},
		{&Expire{50}, "\x01x{\"at\":50}"},
		{&Limits{1000, 2000}, "\x01l{\"retainedBytes\":1000,\"sessionBytes\":2000}"},
		{&Saved{0}, "\x01k{\"position\":0}"},
	} {
		if got := Encode(c.record); string(got) != c.want {
			t.Errorf("got  %q\nwant %q", got, c.want)
		}
		decoded, err := Decode([]byte(c.want))
		if err != nil || !reflect.DeepEqual(decoded, c.record) {
			t.Errorf("%q decodes to %+v, %v", c.want, decoded, err)
		}
		s.Apply(int64(i), 50, decoded)
	}
	want := []Change{
		{[]byte("ra/b"), []byte("\x01\x04\x64\x01m\x0d\x02\x00\x00\x00\x09\x01\x01\x03\x02uca/b\x01\x01ON")},
		{[]byte("s\x02u\x00c"), []byte("\x01{" + who + `,"generation":"g","expiry":60,"changed":50,"subscriptions":{"$share/g/a/#":` +
			`{"filter":"$share/g/a/#","id":3,"qos":1,"retainAsPublished":true,"since":2,"turns":[{"from":2,"of":1}]}},` +
			`"backlog":[{"from":2,"to":3}],"inflight":[{"offset":1,"qos":2,"retained":true,"received":true}],"unreleased":[5]}`)},
		{[]byte("h"), []byte("\x01" + `{"position":12,"limits":{"retainedBytes":1000,"sessionBytes":2000}}`)},
	}
	if got := s.Changes(); !reflect.DeepEqual(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestExactBytesOfCopiesAndQueues(t *testing.T) {
	ref, copied := Ref{Key{bus.Device, "d", ""}, 7}, &Copy{Round: 9}
	const who = `"kind":1,"name":"d"`
	copied.Add(&bus.Message{Topic: "t", Payload: []byte("ON"), QoS: 1, From: ref.Who(), Offset: 2, Time: 3})
	for want, record := range map[string]Record{
		"u{}": &Upgrade{},
		"y\x00\x00\x00\x00\x00\x00\x00\x09\x0e\x04\x06\x01m\x01\x01\x01\x00\x01\x00dtON": copied,

		`i{"previous":1,"before":5,"complete":4,"parts":[{"to":3,"at":6}],"oldest":3,"growth":8,"filler":"f"}`: &Copies{1, 5, 4, []Part{{3, 6}}, 3, 8, "f"},

		`n{` + who + `,"previous":1,"spans":[{"from":4,"to":5}]}`:         &Uncopied{ref.Key, 1, Spans{{4, 5}}},
		`s{` + who + `,"conn":7,"scans":[12638187200555641996],"next":2}`: &Subscribe{Ref: ref, Scans: []uint64{FilterHash("a")}, Next: 2},

		`p{"sessions":[{` + who + `,"conn":7,"next":2,"scanning":true,"inherited":{"1":3}}]}`: &Progress{[]Position{{ref, 2, true, map[int32]int64{1: 3}}}},

		`d{` + who + `,"conn":7,"next":2,"inflight":[{"offset":1,"qos":1,"queue":1}],"scans":[{"filter":1,"at":2,"after":"t"}],"inherited":{"1":3}}`: &Disconnect{
			Ref: ref, Next: 2, Inflight: []Inflight{{Offset: 1, QoS: 1, Queue: 1}}, Scans: []Scan{{1, 2, "t"}}, Inherited: map[int32]int64{1: 3}},
	} {
		got := Encode(record)
		if decoded, err := Decode(got); string(got) != "\x01"+want || err != nil || !reflect.DeepEqual(decoded, record) {
			t.Errorf("got %q, which decodes to %+v, %v; want %q", got, decoded, err, want)
		}
	}
}

func TestADelayedWillYieldsToWhatItsOwnerRetainedSince(t *testing.T) {
	old, back := Ref{Key{bus.User, "app", "1"}, 1}, Ref{Key{bus.User, "app", "2"}, 2}
	online := func(ref Ref) Record {
		return &Message{Message: bus.Message{From: ref.Who(), ClientID: ref.ClientID, Topic: "t", Payload: []byte("online"), Retain: true}, Joined: 1}
	}
	for name, c := range map[string]struct {
		records []Record
		want    string
	}{
		"back after a stop":        {[]Record{&Disconnect{Ref: old, Will: Displaced}, online(back)}, "online"},
		"back before the failover": {[]Record{&Connect{Ref: back, Process: "b"}, online(back), &Gone{"a"}}, "online"},
		"not back":                 {[]Record{online(old), &Gone{"a"}}, "offline"},
		"retained before the kill": {[]Record{online(back), &Gone{"a"}}, "offline"},
		"another user":             {[]Record{&Gone{"a"}, online(Ref{Key{bus.User, "other", "2"}, 2})}, "offline"},
		"the client's own delay":   {[]Record{&Disconnect{Ref: old, Will: Delayed}, online(back)}, "offline"},
	} {
		s, will := New(), NewWill(old, &bus.Will{Message: bus.Message{Topic: "t", Payload: []byte("offline"), Retain: true}})
		published, _ := will.Message()
		for i, r := range slices.Concat([]Record{&Upgrade{}, &Connect{Ref: old, Process: "a", Will: will}}, c.records, []Record{published}) {
			s.Apply(int64(i), int64(i), r)
		}
		if got := slices.Collect(s.Retained("t", ""))[0].Payload; string(got) != c.want || s.Session(old.Key) != nil {
			t.Errorf("%s: %q is retained, and the old session is %+v", name, got, s.Session(old.Key))
		}
	}
}

// randomRecord returns a record that is likely to have an effect.
func randomRecord(r *rand.Rand, s *State) Record {
	ref := Ref{Key{bus.User, "u", fmt.Sprint(r.IntN(4))}, 1 + r.Uint64N(1000)}
	if session := s.Session(ref.Key); session != nil && r.IntN(10) > 0 {
		ref = session.Ref
	}
	filter := []string{"a/#", "+/1", "$share/g/a/+", "$share/h/#"}[r.IntN(4)]
	m := bus.Message{Topic: fmt.Sprint("a/", r.IntN(5)), Payload: make([]byte, r.IntN(3)*100), QoS: byte(r.IntN(3)), Retain: r.IntN(2) == 0, Expires: r.IntN(5) == 0, From: ref.Who()}
	switch r.IntN(17) {
	case 16:
		before := s.Copies().Before
		copied := &Copy{}
		copied.Add(&m)
		return []Record{&Upgrade{}, copied, &Copies{Previous: before, Before: s.Position(), Parts: []Part{{1, 2}}}, &Uncopied{ref.Key, before, Spans{{1, 2}}}}[r.IntN(4)]
	case 0, 1:
		ref.Conn++
		return &Connect{Ref: ref, Process: fmt.Sprint(r.IntN(2)), Clean: r.IntN(5) == 0, Expiry: uint32(r.IntN(3) * 50), Will: NewWill(ref, &bus.Will{Message: m})}
	case 2:
		return &Disconnect{Ref: ref, Expiry: uint32(r.IntN(3) * 50), Will: []Fate{Discarded, Delayed}[r.IntN(2)], Next: s.Position() - r.Int64N(5)}
	case 3, 4, 5:
		return &Subscribe{Ref: ref, Add: []Filter{{Text: filter, QoS: byte(r.IntN(3))}}, Scans: []uint64{FilterHash(filter)}}
	case 6:
		return &Subscribe{Ref: ref, Remove: []string{filter}}
	case 7:
		return []Record{&Gone{"0"}, &End{ref}, &Discard{ref}, &Expire{500 * s.Position()}, &Limits{RetainedBytes: 1200}, &Progress{[]Position{{Ref: ref, Next: s.Position() - 3}}}}[r.IntN(6)]
	case 8:
		will, _ := NewWill(ref, &bus.Will{Message: m}).Message()
		return will
	}
	return &Message{Message: m}
}

// dump returns everything that decides what a state does with later records.
func dump(s *State) string {
	var b bytes.Buffer
	for _, session := range slices.SortedFunc(s.Sessions(), func(a, b *Session) int { return bytes.Compare(sessionKey(a.Key), sessionKey(b.Key)) }) {
		fmt.Fprintf(&b, "%s\n", appendJSON(nil, session))
	}
	for m := range s.AllRetained() {
		fmt.Fprintf(&b, "%+v\n", *m)
	}
	fmt.Fprint(&b, s.Position(), s.Usage(), s.Limits(), s.void, s.upgraded, s.copies, s.growth, s.processes, s.clients.total, len(s.groups))
	return b.String()
}

func TestSavedStateGoesOnLikeTheOriginal(t *testing.T) {
	for seed := range uint64(5) {
		r := rand.New(rand.NewPCG(seed, 1))
		original, restarted := New(), New()
		var topic []Change
		saved := int64(0)
		for offset := range int64(300) {
			record := randomRecord(r, original)
			if r.IntN(30) == 0 {
				record = &Saved{saved} // other records have come since the changes were taken
			}
			for _, s := range []*State{original, restarted} {
				decoded, err := Decode(Encode(record))
				if err != nil {
					t.Fatal(err)
				}
				s.Apply(offset, offset*500, decoded)
			}
			if r.IntN(25) > 0 {
				continue
			}
			if dump(restarted) != dump(original) {
				t.Fatalf("seed %d, offset %d: the states have drifted apart:\n%s\n\n%s", seed, offset, dump(restarted), dump(original))
			}
			topic, saved = append(topic, []*State{original, restarted}[r.IntN(2)].Changes()...), original.Position()
			restarted = New()
			for _, c := range topic {
				if err := restarted.Load(c.Key, c.Value); err != nil {
					t.Fatal(err)
				}
			}
			if dump(restarted) != dump(original) {
				t.Fatalf("seed %d, offset %d: loaded\n%s\n\nwant\n%s", seed, offset, dump(restarted), dump(original))
			}
		}
		for _, session := range slices.Collect(maps.Values(original.sessions)) {
			original.Apply(original.Position(), 0, &End{session.Ref})
		}
		original.Apply(original.Position(), 0, &Saved{original.Position()})
		if original.Usage().SessionBytes != 0 || len(original.groups)+len(original.processes)+original.Unsaved() > 0 {
			t.Fatalf("seed %d: something is left of the sessions: %s", seed, dump(original))
		}
	}
}

func TestMessageOfAReplacedConnectionIsNotRetained(t *testing.T) {
	s, key := New(), Key{Kind: bus.Device, Name: "plug"}
	retained := func(conn uint64, payload string) *Message {
		return &Message{Message: bus.Message{From: key.Who(), Topic: "t", Payload: []byte(payload), Retain: true}, Conn: conn}
	}
	for i, r := range []Record{&Connect{Ref: Ref{key, 1}, Process: "a"}, &Connect{Ref: Ref{key, 2}, Process: "b"}, retained(2, "new"), retained(1, "old")} {
		s.Apply(int64(i), 0, r)
	}
	if got := slices.Collect(s.Retained("t", "")); len(got) != 1 || string(got[0].Payload) != "new" {
		t.Fatalf("retained: %+v", got)
	}
}

func TestLateMessageOfAClientWithoutASessionIsNotRetained(t *testing.T) {
	retained := func(name string, joined int64, payload string) *Message {
		return &Message{Message: bus.Message{From: bus.Principal{Kind: bus.Device, Name: name}, Topic: "t", Payload: []byte(payload), Retain: true}, Joined: joined}
	}
	first := New()
	first.Apply(9, 0, retained("plug", 5, "new"))
	saved := first.Changes()
	if want := "\x01\x12\x00\x01m\x44\x01\x00\x00\x00\x00\x00\x00\x00\x05\x04\x00\x01\x00plugtnew"; string(saved[0].Value) != want {
		t.Errorf("got  %q\nwant %q", saved[0].Value, want)
	}
	for name, c := range map[string]struct {
		next   *Message
		rebase bool
		want   string
	}{
		"an earlier connection": {retained("plug", 4, "next"), false, "new"},
		"the same connection":   {retained("plug", 5, "next"), false, "next"},
		"no connection":         {retained("plug", 0, "next"), false, "next"},
		"another client":        {retained("lamp", 4, "next"), false, "next"},
		"a new log":             {retained("plug", 4, "next"), true, "next"},
	} {
		s := New()
		for _, change := range saved {
			if err := s.Load(change.Key, change.Value); err != nil {
				t.Fatal(err)
			}
		}
		if c.rebase {
			s.Rebase(0)
		}
		s.Apply(s.Position(), 0, c.next)
		if got := slices.Collect(s.Retained("t", "")); len(got) != 1 || string(got[0].Payload) != c.want {
			t.Errorf("%s: retained: %+v", name, got)
		}
	}
}

func FuzzRecords(f *testing.F) {
	r, s := rand.New(rand.NewPCG(1, 1)), New()
	for range 20 {
		f.Add(Encode(randomRecord(r, s)), Encode(randomRecord(r, s)))
	}
	f.Fuzz(func(t *testing.T, first, second []byte) {
		s := New()
		for i, value := range [][]byte{first, second, first} {
			if record, err := Decode(value); err == nil {
				s.Apply(int64(i), 0, record)
			}
		}
		_ = New().Load(first, second) // must not panic
		_, _ = (&Copy{Entries: first}).Messages()
	})
}
