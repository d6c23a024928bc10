//go:build lives && go1.26 && !go1.27

package lives

// This is the only file that reaches into Go's runtime, which the linker allows with -checklinkname=0.
// Package testing/synctest gives a life its virtual clock, but lacks two things:
//
//   - The clock stands still while a goroutine waits for a mutex. Pebble holds a mutex during a sync,
//     and a sync takes virtual time here, so the clock would stop for good.
//   - Every timer fires. An idle node has about 50 timers a second, so a month would take hours.
//
// For another version of Go, compare the declarations below with runtime/synctest.go, runtime/time.go
// and the wait reasons in runtime/runtime2.go. Then change the build constraints of this file and of
// runtime_unknown_test.go.

import (
	"cmp"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"testing/synctest"
	"time"
	_ "unsafe" // for go:linkname
)

// isIdle says for each reason of waiting whether the clock may advance meanwhile.
//
//go:linkname isIdle runtime.isIdleInSynctest
var isIdle [47]bool

//go:linkname waitReasons runtime.waitReasonStrings
var waitReasons [47]string

//go:linkname acquireBubble internal/synctest.acquire
func acquireBubble() any

//go:linkname releaseBubble internal/synctest.release
func releaseBubble(any)

// bubble is the beginning of runtime.synctestBubble, with runtime.timers written out.
type bubble struct {
	_             [2]uintptr // two locks
	heap          []heapEntry
	_, _          int64 // counters, and the context of the race detector
	first         int64 // minWhenHeap
	firstModified int64 // minWhenModified
	_             int64 // the ID
	now           int64
}

// heapEntry is runtime.timerWhen.
type heapEntry struct {
	timer *timer
	when  int64 // may lag behind the timer's own time
}

// timer is the beginning of runtime.timer.
type timer struct {
	_    [3]int64
	when int64 // 0: stopped
}

// prepareRuntime makes a wait for a mutex count as idle. It must be called before the bubble begins.
func prepareRuntime() error {
	// If the runtime had no variable with the name of isIdle, the linker would make an empty one.
	sleep := slices.Index(waitReasons[:], "sleep")
	if strconv.IntSize != 64 || sleep < 0 || !isIdle[sleep] {
		return unknownRuntime()
	}

	for _, reason := range []string{"sync.Mutex.Lock", "sync.RWMutex.RLock", "sync.RWMutex.Lock"} {
		i := slices.Index(waitReasons[:], reason)
		if i < 0 {
			return unknownRuntime()
		}
		isIdle[i] = true
	}
	return nil
}

// postponeTimers prepares a leap: the next d will pass in no time, as if all machines were suspended. Ticks and
// timeouts of up to shortTimer keep their distance. Longer timers fire when they are due, but not before
// the leap ends. A timer on whose channel nobody is waiting is not in the heap, so its time passes.
func postponeTimers(d time.Duration) error {
	// With one fresh timer in the heap, the layout of timers can be checked.
	defer time.AfterFunc(d+time.Hour, func() {}).Stop()
	synctest.Wait() // nothing else runs, so nothing else changes a timer

	held := acquireBubble()
	releaseBubble(held)
	b := (*bubble)(reflect.ValueOf(held).UnsafePointer())
	agrees := func(e heapEntry) bool { return e.timer.when == e.when }
	if b.now != time.Now().UnixNano() || !slices.ContainsFunc(b.heap, agrees) {
		return unknownRuntime()
	}

	for i := range b.heap {
		e := &b.heap[i]
		e.when = max(e.timer.when, b.now)
		if e.when-b.now <= int64(shortTimer) {
			e.when += int64(d)
		}
		e.when = max(e.when, b.now+int64(d))

		if e.timer.when != 0 {
			e.timer.when = e.when
		}
	}

	// A sorted list is a heap.
	slices.SortFunc(b.heap, func(x, y heapEntry) int { return cmp.Compare(x.when, y.when) })
	if len(b.heap) > 0 {
		b.first = b.heap[0].when
		b.firstModified = b.heap[0].when
	}
	return nil
}

func unknownRuntime() error {
	return fmt.Errorf("the runtime of %s on %s differs from what the simulator knows; adapt test/lives/runtime_test.go", runtime.Version(), runtime.GOARCH)
}
