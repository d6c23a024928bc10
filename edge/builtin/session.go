package builtin

import (
	"context"
	"sync"

	"github.com/gemello/gemello/ingest"
)

// maxCalls limits the direct methods that run at the same time, and also those that wait.
const maxCalls = 16

type call struct {
	rid, name string
	payload   []byte
}

// session receives what the gateway sends to the module.
type session struct {
	client *Client
	end    context.CancelFunc
	calls  chan call
}

func (s *session) Close(ingest.Reason) { s.end() }

func (s *session) DesiredChanged(int64, []byte) { s.client.announce(func() {}) }

func (s *session) Command(ingest.Command) bool { return false }

func (s *session) Method(rid, name string, payload []byte) bool {
	if s.client.o.Methods == nil {
		return false
	}
	select {
	case s.calls <- call{rid, name, payload}:
		return true
	default:
		return false
	}
}

// answer runs a handler for each direct method until ctx ends, and then waits for the handlers.
func (s *session) answer(ctx context.Context, link ingest.Link) {
	var handlers sync.WaitGroup
	defer handlers.Wait()
	running := make(chan struct{}, maxCalls)
	for {
		select {
		case running <- struct{}{}:
		case <-ctx.Done():
			return
		}
		select {
		case c := <-s.calls:
			handlers.Go(func() {
				defer func() { <-running }()
				status, response := s.client.o.Methods(ctx, c.name, c.payload)
				link.MethodResponse(c.rid, status, response)
			})
		case <-ctx.Done():
			return
		}
	}
}
