package bench

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"runtime"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// syncServer is the least that can keep a record: a thread that waits for a
// request, appends to a file, syncs it and answers. It takes one connection.
type syncServer struct {
	listener *net.TCPListener
	done     chan error
}

func startSyncServer(dir string, size int) (*syncServer, error) {
	disk, end, err := openDisk(dir, size)
	if err != nil {
		return nil, err
	}
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		end()
		return nil, err
	}
	s := &syncServer{l.(*net.TCPListener), make(chan error, 1)}
	go func() {
		defer end()
		s.done <- s.serve(disk)
	}()
	return s, nil
}

func (s *syncServer) addr() netip.AddrPort { return s.listener.Addr().(*net.TCPAddr).AddrPort() }

// close waits for the connection's end and returns what went wrong before it.
func (s *syncServer) close() error {
	s.listener.Close()
	return <-s.done
}

func (s *syncServer) serve(disk *diskFile) error {
	c, err := s.listener.AcceptTCP()
	if err != nil {
		return nil // nobody came
	}
	defer c.Close()
	f, err := c.File() // its reads block the thread
	if err != nil {
		return err
	}
	defer f.Close()
	fd := int(f.Fd())
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	out := acknowledgement()
	var in [4 << 10]byte
	for {
		// A request of the one that waits comes whole.
		n, err := readSome(fd, in[:])
		switch {
		case errors.Is(err, io.ErrUnexpectedEOF):
			return nil // the client is done
		case err != nil:
			return err
		case n < 12:
			return fmt.Errorf("a Kafka request has an invalid size of %d bytes", n)
		}
		if _, err := disk.append(); err != nil {
			return err
		}
		copy(out[4:8], in[8:12]) // the number of the request
		if err := writeAll(fd, out); err != nil {
			return err
		}
	}
}

// floor measures one record alone against a syncServer, as blocking does against
// a log: no log can be faster.
func (l *logLoad) floor() (err error) {
	s, err := startSyncServer(l.target.dir, l.Payload)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	return l.aloneFromThread(aloneFloor, s.addr(), "floor")
}

// acknowledgement is the answer to a request that produced to one partition.
func acknowledgement() []byte {
	resp := kmsg.NewProduceResponse()
	resp.Version = produceVersion
	topic := kmsg.NewProduceResponseTopic()
	topic.Partitions = []kmsg.ProduceResponseTopicPartition{kmsg.NewProduceResponseTopicPartition()}
	resp.Topics = []kmsg.ProduceResponseTopic{topic}
	out := resp.AppendTo(make([]byte, 8))
	out[3] = byte(len(out) - 4) // it is short
	return out
}
