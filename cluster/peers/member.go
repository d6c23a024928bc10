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
	Process    string // its name among all that ever ran
	Node       string // of its data directory; ranks go by it
	Gossip     string // host:port of memberlist
	Links      string // host:port of its links
	Weight     int    // of its claims on partitions; 0: it takes none
	Zone       string
	Formats    int  // the highest generation of shared formats that it reads
	Leaving    bool // it hands its partitions over and ends
	Full       bool // its disk is full
	Reports    bool // it publishes through the log whom it reaches
	NoLog      bool // the log does not answer it
	Numbers    bool // it gives sequence numbers to events
	Sinks      bool // it runs sinks, and drops repeated actions
	Graphs     bool // it runs pipelines as graphs of stages, and backfills them
	Provisions bool // it reads enrollments, registrations and the origins of devices
	Edge       bool // it remembers the batches of edge gateways
	Updates    bool // it applies the records of update campaigns
	Activity   bool // it reads activity records
	Latest     bool // it keeps latest values
	Alarms     bool // it runs alarm rules, alarm sinks and e-mail sinks
	MQTT       bool // it knows commands with a topic, MQTT sinks, and the topics of the MQTT broker
	Broker     bool // it has the setting mqtt.broker
	Identity   bool // it knows issued certificates, jobs with a group of devices, and single sign-on
	// Level says how new the build is, so a new feature needs no flag. It is 0 if the build has only flags.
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
	metaLeaving = 1 << iota
	metaFull
	metaReports
	metaNoLog
	metaNumbers
	metaSinks
	metaGraphs
	metaProvisions // the last bit of the first flags
)

// The second flags.
const (
	metaEdge = 1 << iota
	metaUpdates
	metaActivity
	metaLatest
	metaAlarms
	metaMQTT
	metaBroker
	metaIdentity // the last bit of the second flags
)

func (m Member) meta(linksPort int) []byte {
	var flags byte
	if m.Leaving {
		flags |= metaLeaving
	}
	if m.Full {
		flags |= metaFull
	}
	if m.Reports {
		flags |= metaReports
	}
	if m.NoLog {
		flags |= metaNoLog
	}
	if m.Numbers {
		flags |= metaNumbers
	}
	if m.Sinks {
		flags |= metaSinks
	}
	if m.Graphs {
		flags |= metaGraphs
	}
	if m.Provisions {
		flags |= metaProvisions
	}
	b := []byte{metaVersion, flags}
	for _, n := range []int{linksPort, m.Weight, m.Formats} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	for _, s := range []string{m.Node, m.Zone} {
		b = binary.AppendUvarint(b, uint64(len(s)))
		b = append(b, s...)
	}
	var more byte
	if m.Edge {
		more |= metaEdge
	}
	if m.Updates {
		more |= metaUpdates
	}
	if m.Activity {
		more |= metaActivity
	}
	if m.Latest {
		more |= metaLatest
	}
	if m.Alarms {
		more |= metaAlarms
	}
	if m.MQTT {
		more |= metaMQTT
	}
	if m.Broker {
		more |= metaBroker
	}
	if m.Identity {
		more |= metaIdentity
	}
	return binary.AppendUvarint(append(b, more), uint64(m.Level))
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
	more, level := r.byte(), r.uvarint(maxNumber) // zero if they are missing
	m := Member{
		Process:    n.Name,
		Node:       node,
		Gossip:     n.Address(),
		Links:      net.JoinHostPort(n.Addr.String(), strconv.FormatUint(port, 10)),
		Weight:     int(weight),
		Zone:       zone,
		Formats:    int(formats),
		Leaving:    flags&metaLeaving != 0,
		Full:       flags&metaFull != 0,
		Reports:    flags&metaReports != 0,
		NoLog:      flags&metaNoLog != 0,
		Numbers:    flags&metaNumbers != 0,
		Sinks:      flags&metaSinks != 0,
		Graphs:     flags&metaGraphs != 0,
		Provisions: flags&metaProvisions != 0,
		Edge:       more&metaEdge != 0,
		Updates:    more&metaUpdates != 0,
		Activity:   more&metaActivity != 0,
		Latest:     more&metaLatest != 0,
		Alarms:     more&metaAlarms != 0,
		MQTT:       more&metaMQTT != 0,
		Broker:     more&metaBroker != 0,
		Identity:   more&metaIdentity != 0,
		Level:      int(level),
	}
	return m, m.check()
}
