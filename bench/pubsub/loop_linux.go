package pubsub

import (
	"context"
	"errors"
	"fmt"
	"net"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// stallTimeout is how long a round waits for the broker's next packet.
const stallTimeout = 30 * time.Second

// loop does the I/O of all clients on one thread. A client reads once and writes once for all packets that
// have arrived, so that the machine is left to the broker.
type loop struct {
	*exchange
	epoll, timer int
	sockets      []int  // by client
	blocked      []bool // by client: epoll reports when the socket has room again
	buffer       []byte
}

// timerEvent stands for the timer in place of the index of a client.
const timerEvent = -1

// newLoop takes the connections of the clients away from Go's poller, and closes the originals. The caller
// must close the loop, also after an error.
func newLoop(x *exchange, conns []net.Conn) (l *loop, err error) {
	defer closeAll(conns)
	l = &loop{exchange: x, epoll: -1, timer: -1, blocked: make([]bool, len(conns)), buffer: make([]byte, readBuffer)}
	if l.epoll, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return l, fmt.Errorf("cannot create an epoll instance: %w", err)
	}
	if l.timer, err = unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC); err != nil {
		return l, fmt.Errorf("cannot create a timer: %w", err)
	}
	for i, conn := range conns {
		fd, err := duplicate(conn)
		if err != nil {
			return l, fmt.Errorf("cannot take over a connection: %w", err)
		}
		l.sockets = append(l.sockets, fd)
		if err := l.watch(unix.EPOLL_CTL_ADD, fd, i, unix.EPOLLIN); err != nil {
			return l, err
		}
	}
	return l, l.watch(unix.EPOLL_CTL_ADD, l.timer, timerEvent, unix.EPOLLIN|unix.EPOLLET)
}

// duplicate returns another descriptor of a connection's socket, which is non-blocking and has TCP_NODELAY.
func duplicate(conn net.Conn) (fd int, err error) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return 0, errors.New("it is not plain TCP")
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return 0, err
	}
	controlErr := raw.Control(func(own uintptr) { fd, err = unix.FcntlInt(own, unix.F_DUPFD_CLOEXEC, 0) })
	return fd, errors.Join(controlErr, err)
}

func (l *loop) watch(operation, fd, index int, events uint32) error {
	if err := unix.EpollCtl(l.epoll, operation, fd, &unix.EpollEvent{Events: events, Fd: int32(index)}); err != nil {
		return fmt.Errorf("cannot watch a socket: %w", err)
	}
	return nil
}

func (l *loop) close() {
	for _, fd := range append(l.sockets, l.epoll, l.timer) {
		unix.Close(fd)
	}
}

// run publishes a number of messages, and returns how long it took until all were acknowledged and delivered.
func (l *loop) run(ctx context.Context, messages int) (time.Duration, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	l.begin(messages)
	events, start := make([]unix.EpollEvent, 1024), time.Now()
	var heard time.Duration
	err := l.pace(start)
	for err == nil && !l.done() {
		if ctx.Err() != nil {
			return 0, ctx.Err()
		}
		if time.Since(start)-heard > stallTimeout {
			return 0, fmt.Errorf("the broker sent nothing for %s, while %d acknowledgements and %d deliveries were missing", stallTimeout, l.acks, l.deliveries)
		}
		var n int
		if n, err = unix.EpollWait(l.epoll, events, 200); errors.Is(err, unix.EINTR) {
			err = nil
		}
		for i := 0; i < n && err == nil; i++ {
			if e := &events[i]; e.Fd == timerEvent {
				err = l.pace(start)
			} else {
				heard = time.Since(start)
				err = l.serve(int(e.Fd), heard)
			}
		}
	}
	return time.Since(start), err
}

// pace sends the messages that are due, and sets the timer for the next one. The runtime's own timers would
// round the pause up to a millisecond.
func (l *loop) pace(start time.Time) error {
	if err := l.release(time.Since(start), l.write); err != nil || l.released == l.end {
		return err
	}
	pause := max(1, time.Duration(l.released-l.first)*l.interval-time.Since(start))
	if err := unix.TimerfdSettime(l.timer, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(pause))}, nil); err != nil {
		return fmt.Errorf("cannot set a timer: %w", err)
	}
	return nil
}

func (l *loop) serve(i int, now time.Duration) error {
	c := &l.clients[i]
	rest := copy(l.buffer, c.rest)
	switch n, err := unix.Read(l.sockets[i], l.buffer[rest:]); {
	case errors.Is(err, unix.EAGAIN): // the socket has become writable
	case err != nil:
		return fmt.Errorf("cannot read from the broker: %w", err)
	case n == 0:
		return errors.New("the broker has closed a connection")
	default:
		if err := l.receive(c, l.buffer[:rest+n], now); err != nil {
			return err
		}
	}
	return l.write(i)
}

// write sends as much of a client's output as its socket takes.
func (l *loop) write(i int) error {
	c := &l.clients[i]
	if len(c.out) == 0 {
		return nil
	}
	n, err := unix.Write(l.sockets[i], c.out)
	if err != nil && !errors.Is(err, unix.EAGAIN) {
		return fmt.Errorf("cannot write to the broker: %w", err)
	}
	c.out = c.out[:copy(c.out, c.out[max(n, 0):])]
	if l.blocked[i] == (len(c.out) > 0) {
		return nil
	}
	events := uint32(unix.EPOLLIN)
	if l.blocked[i] = !l.blocked[i]; l.blocked[i] {
		events |= unix.EPOLLOUT
	}
	return l.watch(unix.EPOLL_CTL_MOD, l.sockets[i], i, events)
}
