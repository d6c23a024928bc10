package actors

import (
	"errors"
	"sync"
	"time"

	"github.com/gemello/gemello/cluster/peers"
)

// Limits of the backlog for one process, and the pause between two attempts to send it.
const (
	maxBacklogMessages = 64 << 10
	maxBacklogBytes    = 16 << 20
	backlogRetry       = 5 * time.Millisecond
)

// backlogs hold the messages between device actors and their connections while the link to the other
// process is busy.
//
// These messages have no answer, so nobody sends them again. If a link breaks, the sessions are announced
// anew, which makes up for lost messages. A busy link does not break, and a burst of changes to many
// devices is enough to make it busy. Dropping a message then would leave a disabled device connected, or
// a device without its desired properties.
//
// While a process has a backlog, new messages queue behind it. Retrying each message separately would
// change their order, and a connection ignores a patch that is older than its last one.
type backlogs struct {
	send    func(process string, m peers.Message) error // does not block
	dropped func()                                      // counts a waiting message that was given up

	mu sync.Mutex          // guards of and the backlogs in it
	of map[string]*backlog // by process; a backlog is never empty
}

type backlog struct {
	messages []peers.Message
	bytes    int
}

// post sends a message, or queues it if the link is busy. It fails if there is no link, or if the
// backlog is full.
func (b *backlogs) post(process string, m peers.Message) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	q := b.of[process]
	if q == nil {
		if err := b.send(process, m); !errors.Is(err, peers.ErrBusy) {
			return err
		}
		if b.of == nil {
			b.of = map[string]*backlog{}
		}
		q = &backlog{}
		b.of[process] = q
		time.AfterFunc(backlogRetry, func() { b.drain(process) })
	} else if len(q.messages) >= maxBacklogMessages || q.bytes+len(m.Body) > maxBacklogBytes {
		return peers.ErrBusy
	}
	q.messages, q.bytes = append(q.messages, m), q.bytes+len(m.Body)
	return nil
}

// drain sends a backlog until the link is busy again. Messages that fail for another reason are
// dropped, so the retries end with the link.
func (b *backlogs) drain(process string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	q := b.of[process]
	for len(q.messages) > 0 {
		switch err := b.send(process, q.messages[0]); {
		case errors.Is(err, peers.ErrBusy):
			time.AfterFunc(backlogRetry, func() { b.drain(process) })
			return
		case err != nil:
			b.dropped()
		}
		q.bytes -= len(q.messages[0].Body)
		q.messages[0] = peers.Message{}
		q.messages = q.messages[1:]
	}
	delete(b.of, process)
}
