//go:build lives

package lives

import (
	"time"

	"github.com/gemello/gemello/test/lives/story"
)

// cut makes the network drop a node's traffic during the next actions. Devices and commands still reach the node.
type cut struct {
	Node int
	From string        `required:"true" oneof:"log nodes both"`
	For  time.Duration `required:"true" most:"5m"`
}

func (cut) pick(d *dice) []action {
	if !d.hasSeparateLog() {
		return nil
	}

	a := cut{Node: d.node(), From: "log", For: d.between(time.Second, 45*time.Second)}
	if d.Nodes > 1 {
		a.From = oneOf(d, "log", "nodes", "both")
	}
	return append([]action{a}, oneOf[action](d, send{}, upload{}).pick(d)...)
}

func (a cut) do(l *life) {
	l.endTrouble()
	n := l.node(a.Node)
	l.note("the network cuts %s off from %s for %s", n.name(), a.From, story.Duration(a.For))

	if a.From != "nodes" {
		l.net.Cut(n.ip(), logIP)
	}
	for _, other := range l.nodes {
		if a.From != "log" && other != n {
			l.net.Cut(n.ip(), other.ip())
		}
	}
	l.troubleFor(a.For, l.net.Heal)
}

// troubleFor ends an incident after some time, whichever action is running then.
func (l *life) troubleFor(d time.Duration, end func()) {
	ended := make(chan struct{})
	time.AfterFunc(d, func() {
		end()
		close(ended)
	})
	l.inTrouble(func() { <-ended })
}
