package actors

// The tests of other packages use these methods to observe and drive a cluster without sleeping.

// Links returns the number of other processes that this node's messages reach.
func (n *Node) Links() int { return n.links.count() }
