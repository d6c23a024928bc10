//go:build lives

package lives

// restart stops a node in the orderly way, and starts it again.
type restart struct {
	Node int
}

func (restart) pick(d *dice) []action { return []action{restart{Node: d.node()}} }

func (a restart) do(l *life) {
	l.endTrouble()
	n := l.node(a.Node)

	l.note("%s stops", n.name())
	n.shutDown()
	l.startNode(n)
	l.inTrouble(func() {}) // the node is still recovering
}
