package nodecall

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

// ErrUnknown is the answer to a request for which the node has no handler.
var ErrUnknown = errors.New("not supported: this node cannot produce the requested kind of status report")

// Handler answers one [Call].
type Handler struct {
	prefix string
	plain  bool
	answer func(request []byte) (any, error)
}

// Router has the handlers of a node. Their order does not matter.
type Router []Handler

// Check returns an error if two handlers claim the same requests.
func (r Router) Check() error {
	taken := map[string]bool{}
	for _, h := range r {
		if taken[h.prefix] {
			return fmt.Errorf("two calls between nodes begin with %s; rename the first member of the newer request", h.prefix)
		}
		taken[h.prefix] = true
	}
	return nil
}

// Answer passes a request to the handler with the longest matching prefix, and returns the encoded answer.
func (r Router) Answer(request []byte) ([]byte, error) {
	var best Handler
	for _, h := range r {
		if len(h.prefix) > len(best.prefix) && bytes.HasPrefix(request, []byte(h.prefix)) {
			best = h
		}
	}
	if best.answer == nil {
		return nil, ErrUnknown
	}

	answer, err := best.answer(request)
	if err != nil {
		return nil, err
	}
	return encode(answer, best.plain)
}

func decodeRequest(body []byte, request any) error {
	if err := json.Unmarshal(body, request); err != nil {
		return fmt.Errorf("cannot decode another node's request for a status report: %w", err)
	}
	return nil
}
