package memory

import (
	"context"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// gcPercent lets the collector run less often than Go's default while the heap
// is far below its soft limit: most of what a node allocates is short-lived
// batches of records, and collecting them early is a tenth of its CPU time.
const gcPercent = 200

// CheckInterval is how often a busy node checks what is in use. The node can grow by some
// megabytes meanwhile.
const CheckInterval = 100 * time.Millisecond

// Limit sets the soft limit that the collector keeps the heap under by
// running more often. Where what is in use needs more than the limit leaves
// room for, the limit follows it until ctx ends: a collector that runs all the
// time would free nothing. What a user set in GOGC and GOMEMLIMIT stands.
func Limit(ctx context.Context, bytes int64) {
	l := newCollectorLimit(bytes, math.MaxInt64)
	go watchMemory(ctx, func() bool {
		l.follow(memoryInUse())
		return false
	})
}

// watchMemory calls look until ctx ends: every memoryLook while the collector runs or look asks for
// more, and otherwise once a second. Apart from stacks, only a collection changes what is known to be
// in use, so an idle process need not wake up for it.
func watchMemory(ctx context.Context, look func() (more bool)) {
	const looksAfterCollection = 10
	collected := make(chan struct{}, 1)
	notifyCollections(ctx, collected)
	for left := 0; ctx.Err() == nil; {
		if left > 0 {
			left--
			pause.Tick(ctx, CheckInterval)
		} else {
			select {
			case <-ctx.Done():
			case <-collected:
				left = looksAfterCollection
			case <-pause.NextTick(time.Second):
			}
		}
		if look() {
			left = max(left, 1)
		}
	}
}

// notifyCollections puts a token into a channel after collections, until ctx ends.
func notifyCollections(ctx context.Context, collected chan<- struct{}) {
	// The object has a pointer, because the runtime may keep small objects without one alive together.
	runtime.AddCleanup(new(*byte), func(struct{}) {
		if ctx.Err() != nil {
			return
		}
		notifyCollections(ctx, collected)
		select {
		case collected <- struct{}{}:
		default:
		}
	}, struct{}{})
}

// collectorLimit is the limit at which the collector runs more often. It follows what is
// in use, up to a ceiling.
type collectorLimit struct{ least, ceiling, set int64 }

// newCollectorLimit sets the limit, unless the environment has one.
func newCollectorLimit(bytes, ceiling int64) *collectorLimit {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	l := &collectorLimit{least: bytes, ceiling: ceiling}
	if os.Getenv("GOMEMLIMIT") != "" || bytes <= 0 {
		l.least = 0
		return l
	}
	l.set = min(ceiling, bytes)
	debug.SetMemoryLimit(l.set)
	return l
}

func (l *collectorLimit) follow(inUse int64) {
	if l.least <= 0 {
		return
	}
	if want := min(l.ceiling, memoryLimit(l.least, inUse, heapOverhead())); want != l.set {
		debug.SetMemoryLimit(want)
		l.set = want
	}
}

// memoryInUse returns what the newest collection has found in use, and the stacks.
func memoryInUse() int64 {
	s := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	metrics.Read(s)
	return int64(s[0].Value.Uint64() + s[1].Value.Uint64())
}

// heapOverhead returns the memory that counts against the collector's limit but holds no objects:
// the gaps between objects, and the runtime's own data.
func heapOverhead() int64 {
	s := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"},
		{Name: "/memory/classes/heap/free:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
	}
	metrics.Read(s)
	overhead := int64(s[0].Value.Uint64())
	for _, part := range s[1:] {
		overhead -= int64(part.Value.Uint64())
	}
	return overhead
}

// memoryLimit leaves the heap half of what is in use as room for garbage, in
// steps so that it does not change all the time.
//
// While a fleet connects, the overhead can take nearly all of that room, and the collector would
// run without a pause. So the overhead gets extra room. Only a large heap lets the overhead take a
// part of the garbage's room, because its size decides how many devices fit.
//
// Above largeHeap, three quarters of each further byte are room. A collection of such a heap takes
// seconds of CPU time, and the ceiling still protects a node that is short of memory.
func memoryLimit(least, live, overhead int64) int64 {
	const step, ample, largeHeap = 16 << 20, 128 << 20, 256 << 20
	leastRoom := max(live/3, min(live/2, ample))
	return max(least, (live+max(live/2+max(0, live-largeHeap)/4, overhead+leastRoom)+step-1)/step*step)
}
