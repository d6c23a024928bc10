//go:build !linux

package poller

import (
	"errors"
	"net"
	"time"
)

// Without epoll there is no Poller, so nothing but newEpoll is ever called.
type (
	epoll struct{}
	event struct{}
)

func newEpoll() (*epoll, error) { return nil, errors.ErrUnsupported }

func (event) fd() int        { return 0 }
func (event) readable() bool { return false }
func (event) hungUp() bool   { return false }

func (*epoll) add(int) error     { return errors.ErrUnsupported }
func (*epoll) remove(int)        {}
func (*epoll) wait([]event) int  { return 0 }
func (*epoll) nap(time.Duration) {}
func (*epoll) interrupt()        {}
func (*epoll) close()            {}

func duplicate(*net.TCPConn) (int, error) { return 0, errors.ErrUnsupported }
func closeDescriptor(int)                 {}
func read(int, []byte) (int, error)       { return 0, errors.ErrUnsupported }
func write(int, []byte) (int, error)      { return 0, errors.ErrUnsupported }
