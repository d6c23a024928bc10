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
		Weight: maxNumber, Formats: maxNumber, Level: maxNumber, Leaving: true, Full: true, NoLog: true,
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

func TestMetadataHasWhatRelease07Expects(t *testing.T) {
	m := Member{Node: "n", Zone: "z", Weight: 2, Formats: ReleasedFormats, Level: 19}
	if got := m.meta(1); string(got) != "\x01\xf4\x01\x02\x07\x01n\x01z\xbf\x13" {
		t.Errorf("wrote %q", got)
	}
}

func TestAMemberThatAnnouncesNoLevelHasLevelZero(t *testing.T) {
	const oldest = "\x01\x80\x01\x02\x03\x01n\x01z"
	for _, meta := range []string{oldest, oldest + "\x01"} {
		if m, err := memberOf(nodeOf("p", []byte(meta))); err != nil || m.Node != "n" || m.Level != 0 {
			t.Errorf("%q reads as %+v, %v", meta, m, err)
		}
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
