package peers

import (
	"net"
	"strings"
	"testing"

	"github.com/hashicorp/memberlist"
)

func nodeOf(process string, meta []byte) *memberlist.Node {
	return &memberlist.Node{Name: process, Addr: net.IPv4(127, 0, 0, 1), Port: 7946, Meta: meta}
}

func TestMetadataFitsAndReadsBack(t *testing.T) {
	long := Member{
		Process: "p", Node: strings.Repeat("n", maxNode), Zone: strings.Repeat("z", maxZone),
		Gossip: "127.0.0.1:7946", Links: "127.0.0.1:65535",
		Weight: maxNumber, Formats: maxNumber, Level: maxNumber, Leaving: true, Full: true, Reports: true, NoLog: true, Provisions: true, Edge: true, Updates: true, Activity: true, Latest: true, Alarms: true, MQTT: true, Identity: true, Broker: true,
	}
	for _, m := range []Member{long, {Process: "p", Gossip: "127.0.0.1:7946", Links: "127.0.0.1:65535"}} {
		meta := m.meta(65535)
		if len(meta) > memberlist.MetaMaxSize {
			t.Errorf("%d bytes of metadata", len(meta))
		}
		// A later version may add to it.
		for _, b := range [][]byte{meta, append(meta, "more"...)} {
			if got, err := memberOf(nodeOf("p", b)); err != nil || got != m {
				t.Errorf("wrote %+v, read %+v, %v", m, got, err)
			}
		}
	}
}

func TestMetadataWithoutTheSecondFlags(t *testing.T) {
	const earlier = "\x01\x80\x01\x02\x03\x01n\x01z"
	if m, err := memberOf(nodeOf("p", []byte(earlier))); err != nil || !m.Provisions || m.Edge {
		t.Errorf("read %+v, %v", m, err)
	}
	if m, err := memberOf(nodeOf("p", []byte(earlier+"\x01"))); err != nil || !m.Edge || m.Level != 0 {
		t.Errorf("without a level, read %+v, %v", m, err)
	}
	if got := (Member{Node: "n", Zone: "z", Weight: 2, Formats: 3, Provisions: true, Edge: true, Level: 12}).meta(1); string(got) != earlier+"\x01\x0c" {
		t.Errorf("wrote %q", got)
	}
}

func FuzzMember(f *testing.F) {
	f.Add(Member{Node: "n", Zone: "z", Weight: 3, Formats: 4, Full: true}.meta(7947))
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := memberOf(nodeOf("p", b))
		if err != nil {
			return
		}
		if err := m.check(); err != nil {
			t.Errorf("%x: %+v: %v", b, m, err)
		}
	})
}
