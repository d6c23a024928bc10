//go:build lives

package lives

import "slices"

// addNode gives a cluster a further node with an empty disk.
type addNode struct{}

func (addNode) pick(d *dice) []action {
	if d.Nodes == 1 {
		return nil
	}
	return []action{addNode{}}
}

func (addNode) do(l *life) {
	if l.Nodes == 1 || len(l.nodes) > l.Nodes {
		return
	}

	l.endTrouble()
	l.startNode(l.newNode())
	l.inTrouble(func() {}) // partitions are moving
}

// removeNode drains a node of a cluster, and takes it away for good.
type removeNode struct {
	Node int
}

func (removeNode) pick(d *dice) []action {
	if d.Nodes == 1 {
		return nil
	}
	return []action{removeNode{Node: d.node()}}
}

func (a removeNode) do(l *life) {
	if len(l.nodes) < 3 {
		return
	}

	l.endTrouble()
	n := l.node(a.Node)
	l.run(gemello("node", "drain", "--data", n.dir))
	n.shutDown()
	l.nodes = slices.DeleteFunc(l.nodes, func(other *node) bool { return other == n })
	l.inTrouble(func() {}) // partitions are moving
}
