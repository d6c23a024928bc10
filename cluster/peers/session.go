package peers

import (
	"fmt"
	"slices"
	"sync/atomic"
)

const (
	// What may be under way to a process and not yet taken by it. Pages of long
	// answers leave a third to other messages.
	maxMessages  = 1024
	maxBytes     = 3 << 20
	maxPageBytes = 2 << 20
	// pageSize is the longest body in one frame.
	pageSize = 256 << 10

	maxRequest = 4 << 20
	maxAnswer  = 32 << 20
	// Answers that wait for credit, and pages that wait for the rest of their answer.
	maxAnswers = 64 << 20
	// Requests that wait for an answer, by those who ask and by those who answer. Who
	// asks may have given up on some.
	maxCalls      = 1024
	maxUnanswered = 4 * maxCalls
)

// session is what is under way on a link from the moment it is up until it breaks.
// Its fields are guarded by link.mu, but for those of the courier.
//
// Each side has credit for maxMessages and maxBytes that the other has not taken yet;
// each frame says what its sender has taken so far. A message for which there is no
// credit is refused with ErrBusy, at once and whole. A body longer than a page needs
// credit for itself and a page more, so that there is always a way for it. Answers
// can't be refused and wait for credit, in turns of a page.
type session struct {
	link *link

	sentMessages, sentBytes   uint64
	takenMessages, takenBytes uint64 // by the other process

	calls      map[uint64]*call // of this process
	lastCall   uint64
	arriving   int // bytes of pages in calls
	answers    []*waitingAnswer
	waiting    int // bytes in answers
	unanswered int // requests of the other process

	partial envelope // of a long message, its pages so far; the courier's
	pages   [][]byte
	size    int
}

// call is a request that waits for its answer.
type call struct {
	done  chan result // holds one
	pages [][]byte
	size  int
}

type result struct {
	body []byte
	err  error
}

type waitingAnswer struct {
	id   uint64
	kind kind
	rest []byte
}

func newSession(l *link) *session { return &session{link: l, calls: map[uint64]*call{}} }

func (s *session) live() bool { return s.link.session == s }

// failLocked ends all calls. Answers that are still given go nowhere.
func (s *session) failLocked() {
	for _, c := range s.calls {
		c.done <- result{err: ErrBroken}
	}
	s.calls, s.answers = nil, nil
}

func (s *session) creditLocked(messages, bytes uint64) {
	s.takenMessages, s.takenBytes = messages, bytes
	s.pumpLocked()
}

// hasCreditLocked reports whether n bytes more may be under way, of most.
func (s *session) hasCreditLocked(n, most int) bool {
	return s.sentMessages-s.takenMessages < maxMessages && int(s.sentBytes-s.takenBytes)+n <= most
}

// postLocked sends a message or an answer, of a page at most.
func (s *session) postLocked(e *envelope) {
	n := s.link.sendLocked(e)
	s.sentMessages++
	s.sentBytes += uint64(n)
	s.link.p.metrics.messages.WithLabelValues(sent).Inc()
	s.link.p.metrics.bytes.WithLabelValues(sent).Add(float64(n))
}

// sendLocked sends a message whole or not at all.
func (s *session) sendLocked(k kind, id uint64, m Message) error {
	n := len(m.Body)
	if !s.hasCreditLocked(n, max(maxBytes, n+pageSize)) {
		s.link.p.metrics.busy.Inc()
		return ErrBusy
	}
	for first := true; first || len(m.Body) > 0; first = false {
		e := &envelope{kind: k, id: id, Message: m}
		e.Body = m.Body[:min(len(m.Body), pageSize)]
		m.Body = m.Body[len(e.Body):]
		e.more = len(m.Body) > 0
		s.postLocked(e)
	}
	return nil
}

// callLocked sends a request.
func (s *session) callLocked(m Message) (uint64, *call, error) {
	if len(s.calls) >= maxCalls {
		s.link.p.metrics.busy.Inc()
		return 0, nil, ErrBusy
	}
	s.lastCall++
	id, c := s.lastCall, &call{done: make(chan result, 1)}
	if err := s.sendLocked(request, id, m); err != nil {
		return 0, nil, err
	}
	s.calls[id] = c
	return id, c, nil
}

// giveUp forgets a call whose caller waits no longer.
func (s *session) giveUp(id uint64) {
	s.link.mu.Lock()
	defer s.link.mu.Unlock()
	if c := s.calls[id]; c != nil {
		s.arriving -= c.size
		delete(s.calls, id)
	}
}

// answered takes an answer, or a page of one.
func (s *session) answered(e *envelope) error {
	s.link.mu.Lock()
	defer s.link.mu.Unlock()
	c := s.calls[e.id]
	if c == nil {
		return nil // nobody waits any more
	}
	c.pages = append(c.pages, e.Body)
	c.size += len(e.Body)
	s.arriving += len(e.Body)
	if c.size > maxAnswer || s.arriving > maxAnswers+maxRequest {
		return fmt.Errorf("the other node's responses (%d bytes) exceed the size limit", s.arriving)
	}
	if e.more {
		return nil
	}
	s.arriving -= c.size
	delete(s.calls, e.id)
	r := result{}
	switch e.kind {
	case answer:
		r.body = join(c.pages)
	case refusal:
		r.err = ErrBusy
	default:
		r.err = fmt.Errorf("%w: %s", ErrBroken, e.Body)
	}
	c.done <- r
	return nil
}

// expect counts a request of the other process. It returns false when too many wait
// for an answer.
func (s *session) expect() bool {
	s.link.mu.Lock()
	defer s.link.mu.Unlock()
	s.unanswered++
	return s.unanswered <= maxUnanswered
}

// answer queues an answer to a request of the other process.
func (s *session) answer(id uint64, k kind, body []byte) {
	s.link.mu.Lock()
	defer s.link.mu.Unlock()
	if !s.live() {
		return
	}
	s.unanswered--
	if len(body) > maxAnswer {
		k, body = failure, fmt.Appendf(nil, "the response has %d bytes; at most %d are allowed", len(body), maxAnswer)
	} else if s.waiting+len(body) > maxAnswers {
		k, body = failure, []byte("too many large responses are in progress; try again later")
	}
	s.waiting += len(body)
	s.answers = append(s.answers, &waitingAnswer{id, k, body})
	s.pumpLocked()
}

// pumpLocked sends answers as far as there is credit.
func (s *session) pumpLocked() {
	for len(s.answers) > 0 {
		a := s.answers[0]
		n, most := min(len(a.rest), pageSize), maxBytes
		if n < len(a.rest) {
			most = maxPageBytes
		}
		if !s.hasCreditLocked(n, most) {
			return
		}
		e := &envelope{kind: a.kind, id: a.id, more: n < len(a.rest)}
		e.Body = a.rest[:n]
		s.postLocked(e)
		a.rest = a.rest[n:]
		s.waiting -= n
		s.answers = s.answers[1:]
		if e.more {
			s.answers = append(s.answers, a)
		}
	}
}

// whole puts the pages of a message together. It returns false while some are
// missing. Only the courier calls it.
func (s *session) whole(e *envelope) (bool, error) {
	if e.more || s.pages != nil {
		if s.pages != nil && (e.id != s.partial.id || e.kind != s.partial.kind) {
			return false, fmt.Errorf("received a part of cluster message %d while message %d was incomplete", e.id, s.partial.id)
		}
		s.partial = *e
		s.pages = append(s.pages, e.Body)
		if s.size += len(e.Body); s.size > maxRequest {
			return false, fmt.Errorf("the cluster message is larger than %d bytes", maxRequest)
		}
		if e.more {
			return false, nil
		}
		e.Body = join(s.pages)
		s.pages, s.size = nil, 0
	}
	return true, nil
}

func join(pages [][]byte) []byte {
	if len(pages) == 1 {
		return pages[0]
	}
	return slices.Concat(pages...)
}

// Incoming is a message of another process.
type Incoming struct {
	From string
	Message
	session  answerer
	id       uint64 // 0: no request
	answered atomic.Bool
}

// answerer is a *session. The interface hides the transport's generic code from the receivers of messages.
type answerer interface {
	answer(id uint64, k kind, body []byte)
}

// IsRequest reports whether the sender waits for an answer.
func (in *Incoming) IsRequest() bool { return in.id != 0 }

// Answer answers a request, once, from any goroutine. The answer goes nowhere when
// the link has broken since, or the message is no request. body must not be changed
// afterwards.
func (in *Incoming) Answer(body []byte) { in.reply(answer, body) }

func (in *Incoming) reply(k kind, body []byte) {
	if in.IsRequest() && !in.answered.Swap(true) {
		in.session.answer(in.id, k, body)
	}
}
