package verify

import (
	"net"
	"strconv"
	"strings"
)

// lines returns what the file of each node says while a cut lasts (see package cutnet).
// gossip are the addresses by which nodes know each other; the next port of each carries
// their messages.
func (p plan) lines(gossip []string) []string {
	cut := make([][]string, len(gossip))
	add := func(node int, way, peer string) {
		if host, port, err := net.SplitHostPort(peer); err == nil {
			n, _ := strconv.Atoi(port) // it was listened on
			cut[node] = append(cut[node], way+" "+net.JoinHostPort(host, strconv.Itoa(n+1)))
		}
		if p.cut != cutPort {
			cut[node] = append(cut[node], way+" "+peer)
		}
	}
	// silent has nothing arrive at one node that another sends. Both have to know: each
	// acts on the connections that it has made.
	silent := func(from, at int) {
		add(from, "to", gossip[at])
		add(at, "from", gossip[from])
	}
	one := p.nodes[0]
	switch p.cut {
	case cutLink, cutPort:
		silent(one, p.nodes[1])
		silent(p.nodes[1], one)
	case cutLinkOnce:
		silent(one, p.nodes[1])
	case cutOff, cutMute, cutDeaf:
		for other := range gossip {
			if other != one && p.cut != cutDeaf {
				silent(one, other)
			}
			if other != one && p.cut != cutMute {
				silent(other, one)
			}
		}
	case cutLog:
		add(one, "to", logName)
		add(one, "from", logName)
	case cutLogOnce:
		add(one, "from", logName)
	}
	all := make([]string, len(gossip))
	for i := range cut {
		all[i] = strings.Join(cut[i], "\n")
	}
	return all
}

// logName is what nodes call the log in such a file.
const logName = "log"
