package peers

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/hashicorp/memberlist"
)

// Member is a live process of the hub.
type Member struct {
	Process string // its name among all that ever ran
	Node    string // of its data directory; ranks go by it
	Gossip  string // host:port of memberlist
	Links   string // host:port of its links
	Weight  int    // of its claims on partitions; 0: it takes none
	Zone    string
	Formats int  // the highest generation of shared formats that it reads
	Leaving bool // it hands its partitions over and ends
	Full    bool // its disk is full
	NoLog   bool // the log does not answer it
	// Level says how new the build is. It is 0 for the oldest releases, which announce none.
	Level int
}

// Longest names. The gossip takes 512 bytes of what a member says of itself.
const (
	maxProcess = 200
	maxNode    = 200
	maxZone    = 100
)

// maxNumber bounds Weight, Formats and Level, so that they are ints on every machine.
const maxNumber = 1 << 30

func (m Member) check() error {
	switch {
	case m.Process == "":
		return errors.New("internal error: the cluster member has no process name; set a name that was never used before")
	case len(m.Process) > maxProcess || len(m.Node) > maxNode || len(m.Zone) > maxZone:
		return fmt.Errorf("the process, node and zone names can have at most %d, %d and %d bytes; shorten them", maxProcess, maxNode, maxZone)
	case m.Weight < 0 || m.Weight > maxNumber || m.Formats < 0 || m.Formats > maxNumber:
		return fmt.Errorf("the cluster member's weight (%d) and data format version (%d) must each be from 0 to %d", m.Weight, m.Formats, maxNumber)
	}
	return nil
}

// Metadata that travels with a member, in version 1: the version, a byte of
// flags, then as uvarints the port of the links, the weight and the formats, then
// node and zone, each after its length, then a second byte of flags and the level
// as a uvarint. Earlier builds leave out the level, or both. What follows is of a
// later version that this one can do without, and is skipped.
const metaVersion = 1

const (
	metaLeaving = 1 << 0
	metaFull    = 1 << 1
	metaNoLog   = 1 << 3
)

// A node of 0.7 reads these flags and the formats, and would take a member without them for a much older build.
// Write zeros in their place when no cluster can roll from 0.7.
const (
	releasedFlags       = 0b1111_0100 // the member publishes reports, and has the features of levels 1 to 4
	releasedSecondFlags = 0b1011_1111 // it has the features of levels 5 to 11
	ReleasedFormats     = 7
)

func (m Member) meta(linksPort int) []byte {
	flags := byte(releasedFlags)
	if m.Leaving {
		flags |= metaLeaving
	}
	if m.Full {
		flags |= metaFull
	}
	if m.NoLog {
		flags |= metaNoLog
	}
	b := []byte{metaVersion, flags}
	for _, n := range []int{linksPort, m.Weight, m.Formats} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	for _, s := range []string{m.Node, m.Zone} {
		b = binary.AppendUvarint(b, uint64(len(s)))
		b = append(b, s...)
	}
	return binary.AppendUvarint(append(b, releasedSecondFlags), uint64(m.Level))
}

// memberOf reads what the gossip knows of a process.
func memberOf(n *memberlist.Node) (Member, error) {
	r := reader{rest: n.Meta}
	if v := r.byte(); r.err == nil && v != metaVersion {
		return Member{}, fmt.Errorf("this build cannot read cluster member metadata of version %d; upgrade this node", v)
	}
	flags := r.byte()
	port, weight, formats := r.uvarint(65535), r.uvarint(maxNumber), r.uvarint(maxNumber)
	node, zone := r.string(maxNode), r.string(maxZone)
	if r.err != nil {
		return Member{}, fmt.Errorf("cannot decode a cluster member's metadata: %w", r.err)
	}
	r.byte()                      // the second flags
	level := r.uvarint(maxNumber) // zero if it is missing
	m := Member{
		Process: n.Name,
		Node:    node,
		Gossip:  n.Address(),
		Links:   net.JoinHostPort(n.Addr.String(), strconv.FormatUint(port, 10)),
		Weight:  int(weight),
		Zone:    zone,
		Formats: int(formats),
		Leaving: flags&metaLeaving != 0,
		Full:    flags&metaFull != 0,
		NoLog:   flags&metaNoLog != 0,
		Level:   int(level),
	}
	return m, m.check()
}
