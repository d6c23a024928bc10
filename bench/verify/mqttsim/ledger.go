package mqttsim

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
)

const (
	// A publisher sends perTopic messages to one topic, and then moves on to the next of its topics. The
	// retained message of a topic thus stays for a while, and a late overwrite is still there at a check.
	perTopic           = 25
	topicsPerPublisher = 40

	willPayload = "gone"
)

// stream holds the messages of one publisher. They are numbered from 0, and the number is the payload.
type stream struct {
	prefix string // the first two levels of the topics
	sent   int    // how many messages have been handed to a connection
	acked  int    // how many messages have been acknowledged without a gap
}

func (s *stream) topic(n int) string {
	return s.prefix + "/" + strconv.Itoa(n/perTopic%topicsPerPublisher)
}

// inbox holds what a subscriber or a share group has got.
type inbox struct {
	name    string
	prefix  string // of the topics that the subscription matches
	ordered bool
	next    map[*stream]int          // the number after the highest one that has arrived
	skipped map[*stream]map[int]bool // the numbers below next that have not arrived
	wills   map[string]bool          // by topic
}

// ledger is the checker. It records what was published and what has arrived, and notes each fault in
// the verdict. Its methods are safe for concurrent use.
type ledger struct {
	mu      sync.Mutex
	streams []*stream
	inboxes []*inbox
	wills   []string // the topics of the wills that must arrive
	verdict Verdict
}

func (l *ledger) addStream(prefix string) *stream {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := &stream{prefix: prefix}
	l.streams = append(l.streams, s)
	return s
}

func (l *ledger) addInbox(name, prefix string, ordered bool) *inbox {
	l.mu.Lock()
	defer l.mu.Unlock()
	in := &inbox{name: name, prefix: prefix, ordered: ordered, next: map[*stream]int{}, skipped: map[*stream]map[int]bool{}, wills: map[string]bool{}}
	l.inboxes = append(l.inboxes, in)
	return in
}

// expectWill records a will that must reach the subscribers.
func (l *ledger) expectWill(topic string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wills = append(l.wills, topic)
	l.verdict.Wills++
}

// send reports whether message n may be sent, and records it. A new message is allowed only if allowNew
// returns true. That function is called under the lock, so no message begins after a check has.
func (l *ledger) send(s *stream, n int, allowNew func() bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n == s.sent && allowNew() {
		s.sent++
	}
	return n < s.sent
}

// acknowledged records the PUBACK of a stream's oldest unacknowledged message.
func (l *ledger) acknowledged(s *stream) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s.acked++
	l.verdict.Messages++
}

// progress returns how many messages of each stream are acknowledged, and whether those are all.
func (l *ledger) progress() (acked []int, all bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	all = true
	for _, s := range l.streams {
		acked, all = append(acked, s.acked), all && s.acked == s.sent
	}
	return acked, all
}

// arrived records a message that a subscriber has got.
func (l *ledger) arrived(in *inbox, topic, payload string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := &l.verdict
	v.Deliveries++
	n, err := strconv.Atoi(payload)
	i := slices.IndexFunc(l.streams, func(s *stream) bool { return err == nil && n >= 0 && n < s.sent && s.topic(n) == topic })
	switch {
	case !strings.HasPrefix(topic, in.prefix):
		v.Findings.Note(&v.Wrong, "%s got a message on %s, which its filter does not match", in.name, topic)
	case payload == willPayload && slices.Contains(l.wills, topic):
		in.wills[topic] = true
	case i < 0:
		v.Findings.Note(&v.Wrong, "%s got the message %.40q on %s, which nobody has published", in.name, payload, topic)
	default:
		l.place(in, l.streams[i], n)
	}
}

func (l *ledger) place(in *inbox, s *stream, n int) {
	v := &l.verdict
	switch next := in.next[s]; {
	case n >= next:
		if in.skipped[s] == nil {
			in.skipped[s] = map[int]bool{}
		}
		for ; next < n; next++ {
			in.skipped[s][next] = true
		}
		in.next[s] = n + 1
	case in.skipped[s][n]:
		if delete(in.skipped[s], n); in.ordered {
			v.Findings.Note(&v.OutOfOrder, "%s got message %d of %s for the first time after message %d", in.name, n, s.prefix, next-1)
		}
	default:
		v.Repeats++
	}
}

// note records a fault that a client has noticed itself.
func (l *ledger) note(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.verdict.Findings.Note(&l.verdict.Wrong, format, args...)
}

// decided reports whether waiting can no longer change the result: either every acknowledged message has
// arrived, or a fault is certain. With wills, the wills must have arrived too.
func (l *ledger) decided(wills bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	complete, overtaken := true, false
	l.eachMissing(func(in *inbox, s *stream, numbers []int) {
		complete, overtaken = false, overtaken || in.ordered && numbers[0] < in.next[s]
	})
	if wills {
		l.eachMissingWill(func(*inbox, string) { complete = false })
	}
	return complete || overtaken || !l.verdict.Passed()
}

// judge notes as lost what has not arrived. If another fault has cut the wait short, the messages at the
// end of a stream may still be on their way, so only gaps count unless final is set.
func (l *ledger) judge(final, wills bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := &l.verdict
	l.eachMissing(func(in *inbox, s *stream, numbers []int) {
		for _, n := range numbers {
			if final || in.ordered && n < in.next[s] {
				v.Findings.Note(&v.Lost, "%s did not get message %d of %s, which was acknowledged", in.name, n, s.prefix)
			}
		}
	})
	if final && wills {
		l.eachMissingWill(func(in *inbox, topic string) {
			v.Findings.Note(&v.LostWills, "%s did not get the will on %s", in.name, topic)
		})
	}
}

// eachMissing calls f with the sorted numbers of the acknowledged messages that an inbox lacks.
func (l *ledger) eachMissing(f func(*inbox, *stream, []int)) {
	for _, in := range l.inboxes {
		for _, s := range l.streams {
			if !strings.HasPrefix(s.prefix, in.prefix) {
				continue
			}
			numbers := slices.DeleteFunc(slices.Sorted(maps.Keys(in.skipped[s])), func(n int) bool { return n >= s.acked })
			for n := in.next[s]; n < s.acked; n++ {
				numbers = append(numbers, n)
			}
			if len(numbers) > 0 {
				f(in, s, numbers)
			}
		}
	}
}

func (l *ledger) eachMissingWill(f func(*inbox, string)) {
	for _, in := range l.inboxes {
		for _, topic := range l.wills {
			if strings.HasPrefix(topic, in.prefix) && !in.wills[topic] {
				f(in, topic)
			}
		}
	}
}

// lastPublished returns the last payload of each topic. All messages must be acknowledged.
func (l *ledger) lastPublished() map[string]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := map[string]string{}
	for _, s := range l.streams {
		for n := max(0, s.acked-perTopic*topicsPerPublisher); n < s.acked; n++ {
			last[s.topic(n)] = strconv.Itoa(n)
		}
	}
	return last
}

// judgeRetained compares the retained messages of a node, by topic, with the last published ones.
func (l *ledger) judgeRetained(node string, got map[string]string) {
	want := l.lastPublished()
	l.mu.Lock()
	defer l.mu.Unlock()
	topics := maps.Clone(want)
	maps.Copy(topics, got)
	describe := func(payload string) string {
		if payload == "" {
			return "no message"
		}
		return fmt.Sprintf("message %.40s", payload)
	}
	for _, topic := range slices.Sorted(maps.Keys(topics)) {
		if got[topic] != want[topic] {
			l.verdict.Findings.Note(&l.verdict.WrongRetained, "node %s retains %s on %s, but should retain %s", node, describe(got[topic]), topic, describe(want[topic]))
		}
	}
}

// result returns a copy of the verdict.
func (l *ledger) result() *Verdict {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := l.verdict
	return &v
}
