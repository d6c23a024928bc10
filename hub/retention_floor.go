package hub

import (
	"sync/atomic"

	"github.com/gemello/gemello/actors"
)

// retentionFloor tells the embedded log, which starts before the cores, what they still need.
type retentionFloor struct {
	node atomic.Pointer[actors.Node] // nil until the cores run
}

func (f *retentionFloor) get(topic string, partition int32) (int64, bool) {
	if node := f.node.Load(); node != nil {
		return node.Floor(topic, partition)
	}
	return 0, true // nothing is known yet, so everything is kept
}

func (f *retentionFloor) raise(topic string, partition int32, offset int64) {
	if node := f.node.Load(); node != nil {
		node.RaiseFloor(topic, partition, offset)
	}
}
