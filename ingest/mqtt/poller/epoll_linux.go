package poller

import (
	"errors"
	"net"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// epoll waits for the events of sockets.
//
// A goroutine that blocked in epoll_wait would hold on to its thread, and the runtime's monitor would
// wake up every few microseconds to see whether it should take the processor away. The worker
// therefore parks in the runtime's own poller, and makes only system calls that return at once.
//
// The runtime does not watch the sockets' epoll instance itself, but a second instance, the gate,
// which contains the first. A nap mutes the sockets in the gate. Otherwise every packet would still
// wake a thread of the runtime, only for it to find that no goroutine waits.
type epoll struct {
	sockets, gate int
	file          *os.File // of gate
	parking       syscall.RawConn

	// Owned by the caller of wait.
	collect func(uintptr) bool
	events  []event
	found   int
}

type event unix.EpollEvent

const hangUp = unix.EPOLLRDHUP | unix.EPOLLHUP | unix.EPOLLERR

func (e event) fd() int        { return int(e.Fd) }
func (e event) readable() bool { return e.Events&(unix.EPOLLIN|hangUp) != 0 }
func (e event) hungUp() bool   { return e.Events&hangUp != 0 }

func newEpoll() (_ *epoll, err error) {
	e := &epoll{}
	if e.sockets, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return nil, err
	}
	if e.gate, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		closeDescriptor(e.sockets)
		return nil, err
	}
	err = errors.Join(unix.SetNonblock(e.gate, true), e.setGate(unix.EPOLL_CTL_ADD, unix.EPOLLIN))
	e.file = os.NewFile(uintptr(e.gate), "epoll")
	if err == nil {
		err = e.file.SetReadDeadline(time.Time{}) // fails if the runtime cannot watch the file
	}
	if err == nil {
		e.parking, err = e.file.SyscallConn()
	}
	if err != nil {
		e.close()
		return nil, err
	}
	e.collect = e.collectEvents
	return e, nil
}

func (e *epoll) setGate(op int, events uint32) error {
	return unix.EpollCtl(e.gate, op, e.sockets, &unix.EpollEvent{Events: events})
}

func (e *epoll) add(fd int) error {
	const events = unix.EPOLLIN | unix.EPOLLOUT | unix.EPOLLRDHUP | unix.EPOLLET
	return unix.EpollCtl(e.sockets, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: events, Fd: int32(fd)})
}

// remove is needed although the descriptor is about to be closed, because a child process that is
// just starting may hold a copy of the descriptor.
func (e *epoll) remove(fd int) { _ = unix.EpollCtl(e.sockets, unix.EPOLL_CTL_DEL, fd, nil) }

// wait fills events and returns their number, which is 0 only after interrupt.
func (e *epoll) wait(events []event) int {
	e.events, e.found = events, 0
	_ = e.parking.Read(e.collect) // fails only at the deadline that interrupt sets
	return e.found
}

func (e *epoll) collectEvents(uintptr) bool {
	for {
		n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(e.sockets), uintptr(unsafe.Pointer(&e.events[0])), uintptr(len(e.events)), 0, 0, 0)
		if errno == 0 {
			e.found = int(n)
		}
		if errno != unix.EINTR {
			return e.found > 0
		}
	}
}

// nap sleeps without being woken by events. Changing an entry of the gate cannot fail.
func (e *epoll) nap(d time.Duration) {
	_ = e.setGate(unix.EPOLL_CTL_MOD, 0)
	time.Sleep(d)
	_ = e.setGate(unix.EPOLL_CTL_MOD, unix.EPOLLIN)
}

// interrupt makes the current and all later calls of wait return.
func (e *epoll) interrupt() { _ = e.file.SetReadDeadline(time.Unix(1, 0)) }

func (e *epoll) close() {
	e.file.Close()
	closeDescriptor(e.sockets)
}

// duplicate returns a second descriptor for c, which is non-blocking like the first.
func duplicate(c *net.TCPConn) (fd int, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, err
	}
	if closed := raw.Control(func(old uintptr) { fd, err = unix.FcntlInt(old, unix.F_DUPFD_CLOEXEC, 0) }); closed != nil {
		return 0, closed
	}
	return fd, err
}

func closeDescriptor(fd int) { _ = unix.Close(fd) }

func read(fd int, p []byte) (int, error)  { return transfer(sysRead, fd, p) }
func write(fd int, p []byte) (int, error) { return transfer(sysWrite, fd, p) }

func transfer(call func(int, []byte) (int, error), fd int, p []byte) (int, error) {
	for {
		switch n, err := call(fd, p); {
		case err == nil:
			return n, nil
		case errors.Is(err, unix.EAGAIN):
			return 0, ErrWouldBlock
		case !errors.Is(err, unix.EINTR):
			return 0, err
		}
	}
}
