package bench

// BytesWritten returns how much the node has written to files, or 0 where the system does not tell.
func (n *Node) BytesWritten() int64 { return n.process.written() }
