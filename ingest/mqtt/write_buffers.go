package mqtt

import "sync"

// The sizes of the write buffers that are lent to connections with something to write. Only deliveries
// of the broker ask for the larger sizes. A buffer of any other size is not kept.
const (
	outBuffer       = 512
	mediumOutBuffer = 8 << 10
	largeOutBuffer  = 64 << 10
)

// outPools hold pointers to arrays of the three sizes.
type outPools struct{ small, medium, large sync.Pool }

func takeArray[A any](pool *sync.Pool) *A {
	if a, ok := pool.Get().(*A); ok {
		return a
	}
	return new(A)
}

func (s *Server) takeOut() []byte { return takeArray[[outBuffer]byte](&s.outPools.small)[:0] }

// growOut moves the bytes of old to a buffer that has room for size bytes.
func (s *Server) growOut(old []byte, size int) []byte {
	var b []byte
	switch {
	case size <= outBuffer:
		b = s.takeOut()
	case size <= mediumOutBuffer:
		b = takeArray[[mediumOutBuffer]byte](&s.outPools.medium)[:0]
	case size <= largeOutBuffer:
		b = takeArray[[largeOutBuffer]byte](&s.outPools.large)[:0]
	default:
		b = make([]byte, 0, size)
	}
	b = append(b, old...)
	s.putOut(old)
	return b
}

func (s *Server) putOut(b []byte) {
	switch b = b[:cap(b)]; len(b) {
	case outBuffer:
		s.outPools.small.Put((*[outBuffer]byte)(b))
	case mediumOutBuffer:
		s.outPools.medium.Put((*[mediumOutBuffer]byte)(b))
	case largeOutBuffer:
		s.outPools.large.Put((*[largeOutBuffer]byte)(b))
	}
}
