package syncwait

import (
	"hash/maphash"
	"slices"
	"sync"
	"time"
)

// Writer holds writes back while the [Scheduler] says so.
type Writer interface {
	// Release passes on the writes that are held back.
	Release()
}

// Scheduler tells writers when to hold their writes back, and releases all writers together. It
// is safe for concurrent use. A nil Scheduler never holds anything back.
//
// No write is held forever: a call that returns true guarantees a release that begins after the
// call. A writer must therefore store the write before the call, or under a lock that its Release
// also takes.
type Scheduler struct {
	seed  maphash.Seed
	start time.Time
	sync  func()

	mu      sync.Mutex // guards the following
	policy  policy
	timer   *time.Timer
	writers []Writer      // replaced, never changed in place
	next    chan struct{} // closed by the next release; nil if nobody waits
}

// Sender identifies the source of a message, such as a device.
type Sender uint32

// New returns a scheduler that holds writes back for at most wait, or nil if wait is 0. After each
// release of the writers, the scheduler calls sync.
func New(wait time.Duration, sync func()) *Scheduler {
	if wait <= 0 {
		return nil
	}
	// The policy reads the time 0 as "never".
	s := &Scheduler{seed: maphash.MakeSeed(), start: time.Now().Add(-time.Hour), sync: sync}
	s.policy.wait = wait
	s.timer = time.AfterFunc(time.Hour, s.release)
	s.timer.Stop()
	return s
}

func (s *Scheduler) now() time.Duration { return time.Since(s.start) }

// Add registers a writer until remove is called.
func (s *Scheduler) Add(w Writer) (remove func()) {
	if s == nil {
		return func() {}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writers = append(slices.Clip(s.writers), w)
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.writers = slices.DeleteFunc(slices.Clone(s.writers), func(other Writer) bool { return other == w })
	}
}

// SenderOf returns the sender of the messages with a key.
func (s *Scheduler) SenderOf(key []byte) Sender {
	return Sender(maphash.Bytes(s.seed, key) % senderSlots)
}

// HoldMessage reports whether a message is to be held back. If not, the writer sends the message
// at once, together with any held messages that must come before it.
func (s *Scheduler) HoldMessage(from Sender, bytes int) bool {
	now := s.now()
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.policy.due
	held := s.policy.message(uint32(from), bytes, now)
	s.arm(before, now)
	return held
}

// Acknowledged tells the scheduler that a message is on disk. Call it before the sender is told.
func (s *Scheduler) Acknowledged(to Sender) { s.policy.acknowledged(uint32(to), s.now()) }

// HoldCommit schedules a release for a write that nobody waits for. The returned channel is closed
// by that release. A write that the sync of any message takes along may have patience: the time for
// which the write can wait for such a message.
func (s *Scheduler) HoldCommit(patience time.Duration) <-chan struct{} {
	now := s.now()
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.policy.due
	s.policy.commit(patience, now)
	s.arm(before, now)
	if s.next == nil {
		s.next = make(chan struct{})
	}
	return s.next
}

// HeldUntil returns the time of the next release, or the zero time if no message is held back.
// The time is also zero if some sender is not being held back, because it needs fast answers.
func (s *Scheduler) HeldUntil() time.Time {
	if s == nil {
		return time.Time{}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := &s.policy; p.held.count == 0 || p.passed > p.released-p.wait {
		return time.Time{}
	}
	return s.start.Add(s.policy.due)
}

// arm starts the timer if the policy has just scheduled a release. s.mu must be held.
func (s *Scheduler) arm(before, now time.Duration) {
	if due := s.policy.due; due != before {
		s.timer.Reset(due - now)
	}
}

func (s *Scheduler) release() {
	s.mu.Lock()
	s.policy.release(s.now())
	writers, next := s.writers, s.next
	s.next = nil
	s.mu.Unlock()
	for _, w := range writers {
		w.Release()
	}
	if next != nil {
		close(next)
	}
	s.sync()
}
