package verify

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// The incidents of a run with several nodes, beside Kill, Lose and Clock.
const (
	Freeze Incident = "freeze" // nodes stand still for a while, and then go on
	Cut    Incident = "cut"    // links between nodes, or to the log, carry nothing for a while
	Disk   Incident = "disk"   // a node's disk is full for a while
	Slow   Incident = "slow"   // the log answers late for a while
	Join   Incident = "join"   // a further node comes, and another leaves for good
	Drain  Incident = "drain"  // SIGTERM, and the node comes back
	Mix    Incident = "mix"    // nodes change to the other binary, one after the other
)

// clusterIncidents are all, in the order in which they are listed.
var clusterIncidents = []Incident{Kill, Freeze, Cut, Clock, Disk, Slow, Lose, Join, Drain, Mix}

// clusterDeck is what as many rounds bring, in an order of the seed's. Those that
// ownership hangs on come more often.
var clusterDeck = []Incident{Kill, Kill, Kill, Freeze, Freeze, Cut, Cut, Cut, Clock, Disk, Slow, Lose, Join, Drain, Drain, Mix}

// plan is one round's incident with all that is drawn for it, so that a seed gives the
// same rounds however long they take.
type plan struct {
	kind   Incident
	nodes  []int         // positions of those that it happens to
	cut    cutKind       // of Cut
	lasts  time.Duration // until it is over, or a node is started again
	second time.Duration // of Kill: how much later the second node dies
	set    time.Duration // of Clock
	all    bool          // of Lose: all nodes and stores at once; of Mix: all nodes change to the newer binary
}

func (p plan) String() string {
	s := string(p.kind)
	switch {
	case p.kind == Cut:
		s += fmt.Sprintf(" %s", p.cut)
	case p.all:
		s += " all"
	case len(p.nodes) == 2:
		s += " two"
	}
	return s
}

// cutKind is what a cut leaves.
type cutKind string

const (
	cutLink     cutKind = "a link"             // two nodes, in both directions
	cutLinkOnce cutKind = "a link one way"     // what one node sends does not reach the other
	cutOff      cutKind = "a node off"         // one node from all others
	cutMute     cutKind = "a node's sending"   // what one node sends reaches no other
	cutDeaf     cutKind = "a node's receiving" // nothing that the others send reaches one node
	cutPort     cutKind = "a link's messages"  // two nodes gossip, but their second ports are closed
	cutLog      cutKind = "the log"            // one node from the log
	cutLogOnce  cutKind = "the log one way"    // one node does not hear the log, which hears it
)

var cutKinds = []cutKind{cutOff, cutLink, cutLinkOnce, cutLog, cutMute, cutDeaf, cutPort, cutLogOnce}

// ofLink reports whether only the link between two nodes is cut.
func (k cutKind) ofLink() bool { return k == cutLink || k == cutLinkOnce || k == cutPort }

// ofLog reports whether a node is cut off from the log, not from other nodes.
func (k cutKind) ofLog() bool { return k == cutLog || k == cutLogOnce }

const (
	// DefaultCut is how long a cut lasts: longer than any time-out of nodes that look for
	// each other. Among other incidents every second cut is short instead, and ends while the
	// nodes are still adapting to it.
	DefaultCut  = 40 * time.Second
	shortCutMax = 15 * time.Second
	freezeMax   = 20 * time.Second
)

// plans deals the incidents of a run. only is empty for all that the run can do; mixed says
// that there are two binaries. longCut is how long the cuts last that are not short.
func plans(rounds, nodes int, only []Incident, mixed bool, longCut time.Duration, rng *rand.Rand) []plan {
	deck := slices.DeleteFunc(slices.Clone(clusterDeck), func(i Incident) bool {
		return len(only) > 0 && !slices.Contains(only, i) || i == Mix && !mixed || nodes == 1 && i == Join
	})
	onlyCuts := !slices.ContainsFunc(deck, func(i Incident) bool { return i != Cut })
	var all []plan
	cuts, losses := 0, 0
	for len(all) < rounds {
		rng.Shuffle(len(deck), func(i, j int) { deck[i], deck[j] = deck[j], deck[i] })
		for _, kind := range deck {
			p := plan{kind: kind, nodes: rng.Perm(nodes)[:1]}
			// Short ones come more often, as the square of a part does.
			part := rng.Float64() * rng.Float64()
			p.lasts = time.Duration(part * float64(4*time.Second))
			switch kind {
			case Kill:
				if nodes > 2 && rng.IntN(3) == 0 {
					p.nodes = rng.Perm(nodes)[:2]
					p.second = max(0, upTo(rng, 8*time.Second)-4*time.Second)
				}
			case Freeze:
				p.lasts = time.Second + time.Duration(part*float64(freezeMax-time.Second))
			case Cut:
				p.cut = cutKinds[cuts%len(cutKinds)]
				if nodes == 1 {
					p.cut = cutLog
				} else {
					p.nodes = rng.Perm(nodes)[:2]
				}
				p.lasts = 2*time.Second + time.Duration(part*float64(shortCutMax-2*time.Second))
				// Each kind of cut is long in one pass through the kinds, and short in the next.
				if nodes > 1 && (onlyCuts || (cuts+cuts/len(cutKinds))%2 == 0) {
					p.lasts = longCut
				}
				cuts++
			case Clock:
				p.set = []time.Duration{-time.Hour, time.Hour}[rng.IntN(2)]
				p.lasts += 2 * time.Second
			case Disk, Slow:
				p.lasts += 3 * time.Second
			case Lose:
				p.all = losses%2 == 1
				losses++
			}
			all = append(all, p)
		}
	}
	return all[:rounds]
}
