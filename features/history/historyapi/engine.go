package historyapi

import (
	"sync"

	"github.com/gemello/gemello/sql/udf"
)

// sharedEngine runs the JavaScript decoders of all queries. An engine bounds the memory of its own calls,
// so an engine for each query would multiply that bound. The zero value is ready to use.
type sharedEngine struct {
	mu      sync.Mutex
	engine  *udf.Engine // nil while no query runs
	queries int
}

// acquire returns the engine. The caller must call release afterwards.
func (s *sharedEngine) acquire() *udf.Engine {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.queries++; s.engine == nil {
		s.engine = udf.NewEngine()
	}
	return s.engine
}

func (s *sharedEngine) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.queries--; s.queries == 0 {
		s.engine.Close()
		s.engine = nil
	}
}
