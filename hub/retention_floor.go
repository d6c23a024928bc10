package hub

import (
	"slices"
	"sync/atomic"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/backup"
)

// Floor says what a feature needs of a topic with one partition. Neither function may block.
type Floor struct {
	// Oldest returns the oldest offset that the feature needs.
	Oldest func() int64
	// Raise asks the feature to need less soon, because retention waits for it.
	Raise func()
}

// retentionFloor tells the embedded log, which starts before the cores and features, what they still need.
type retentionFloor struct {
	owned    []backup.OwnedTopic
	node     atomic.Pointer[actors.Node] // nil until the cores run
	features atomic.Pointer[featureSet]  // nil until the features are open
}

func (f *retentionFloor) get(topic string, partition int32) (int64, bool) {
	node := f.node.Load()
	if node == nil || f.features.Load() == nil && slices.ContainsFunc(f.owned, func(t backup.OwnedTopic) bool { return t.Name == topic }) {
		return 0, true // nothing is known yet, so everything is kept
	}
	if floor, ok := f.ofFeature(topic); ok {
		return floor.Oldest(), true
	}
	return node.Floor(topic, partition)
}

func (f *retentionFloor) raise(topic string, partition int32, offset int64) {
	if floor, ok := f.ofFeature(topic); ok {
		floor.Raise()
	} else if node := f.node.Load(); node != nil {
		node.RaiseFloor(topic, partition, offset)
	}
}

func (f *retentionFloor) ofFeature(topic string) (Floor, bool) {
	if features := f.features.Load(); features != nil {
		for _, h := range *features {
			if floor, ok := h.Floors[topic]; ok {
				return floor, true
			}
		}
	}
	return Floor{}, false
}
