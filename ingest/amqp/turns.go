package amqp

import "sync"

// turns runs the work for one device in the order it was handed in, and that for different devices side
// by side. It keeps nothing of a device without work. Callers bound how much waits.
type turns struct {
	mu      sync.Mutex
	waiting map[identity][]func() // has an entry while a goroutine works for the device
}

// run has f called on another goroutine.
func (t *turns) run(id identity, f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if queue, busy := t.waiting[id]; busy {
		t.waiting[id] = append(queue, f)
		return
	}
	if t.waiting == nil {
		t.waiting = make(map[identity][]func())
	}
	t.waiting[id] = nil
	go func() {
		for ; f != nil; f = t.next(id) {
			f()
		}
	}()
}

// next is nil when the work for a device is done.
func (t *turns) next(id identity) func() {
	t.mu.Lock()
	defer t.mu.Unlock()
	queue := t.waiting[id]
	if len(queue) == 0 {
		delete(t.waiting, id)
		return nil
	}
	t.waiting[id] = queue[1:]
	return queue[0]
}
