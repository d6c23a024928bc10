package memory

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// A node is quiet if it allocates less than quietBytes within quietPeriod.
	quietPeriod = 5 * time.Second
	quietBytes  = 1 << 20
	// leastBurst is the smallest amount of allocated memory after which a release is worth its cost.
	leastBurst = 64 << 20
)

// newBurstEnd takes the memory that the node may use. On a small node such as an edge gateway, a few
// megabytes count, and the heap is so small that a collection is cheap.
func newBurstEnd(total int64) burstEnd {
	return burstEnd{least: min(leastBurst, total/64)}
}

// burstEnd detects that a node has become quiet after it allocated much memory, for example because
// a fleet has connected.
//
// The garbage of such a burst can be twice as large as the memory in use. Go's runtime would keep it
// for minutes, because a quiet node triggers no collection, and because the runtime returns pages
// slowly. A burst must be at least as large as the memory in use, so the extra collections cost no
// more than those that the runtime starts.
type burstEnd struct {
	least    int64     // size of the smallest burst
	since    time.Time // start of the current period
	atStart  int64     // total allocated bytes at that time
	released int64     // total allocated bytes at the last release
}

// reached takes the total bytes that the process has allocated, and the bytes in use. It reports
// whether the caller should release memory now.
func (b *burstEnd) reached(now time.Time, allocated, inUse int64) bool {
	if now.Sub(b.since) < quietPeriod {
		return false
	}
	quiet := allocated-b.atStart < quietBytes
	b.since, b.atStart = now, allocated
	if !quiet || allocated-b.released < max(b.least, inUse) {
		return false
	}
	b.released = allocated
	return true
}

// fleetGrowth detects that a node has gained many connections since its last collection.
//
// A sign-in allocates four to eight times as much as its connection keeps. The collector does not move
// objects, so if thousands of devices connect between two collections, the objects that stay are
// spread over pages that are mostly empty, and none of those pages can be returned to the system.
// After a collection, the next connections fill the gaps. In a large fleet, the step grows with the
// number of connections, so the cost per connection stays constant.
type fleetGrowth struct {
	base      int   // lowest number of connections since the last collection
	allocated int64 // total allocated bytes at the last collection
}

// A collection is worth its cost after this many new connections that left this much garbage.
const (
	leastGrowth  = 200
	leastGarbage = 16 << 20
)

// smallFleet is the number of connections up to which a collection is cheap.
const smallFleet = 10_000

// reached takes the number of open connections and the total bytes that the process has allocated.
// It reports whether the caller should collect now.
func (f *fleetGrowth) reached(connections int, allocated int64) bool {
	if connections < f.base+max(leastGrowth, (f.base-smallFleet)/16) || allocated-f.allocated < leastGarbage {
		f.base = min(f.base, connections)
		return false
	}
	f.base, f.allocated = connections, allocated
	return true
}

func allocatedBytes() int64 {
	s := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(s)
	return int64(s[0].Value.Uint64())
}

// releaseMemory returns all unused memory to the system.
func releaseMemory() {
	runtime.GC() // a sync.Pool keeps its buffers for one more collection
	debug.FreeOSMemory()
}
