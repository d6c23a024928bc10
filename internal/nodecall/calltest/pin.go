package calltest

import (
	"context"
	"reflect"
	"testing"

	"github.com/gemello/gemello/internal/nodecall"
)

// Pin checks both directions of a call: that it sends a request as the released bytes, and that those
// bytes reach the call's handler as the same request.
func Pin[Q, A any](t *testing.T, call nodecall.Call[Q, A], request Q, released string) {
	t.Helper()

	var received Q
	router := nodecall.Router{call.Handle(func(q Q) (answer A, err error) {
		received = q
		return answer, nil
	})}

	var sent string
	node := func(_ context.Context, body []byte) ([]byte, error) {
		sent = string(body)
		return router.Answer([]byte(released))
	}
	if _, err := call.Ask(t.Context(), node, request); err != nil {
		t.Errorf("%s: %v", released, err)
	}

	if sent != released {
		t.Errorf("the call sends %s, want %s", sent, released)
	}
	if !reflect.DeepEqual(received, request) {
		t.Errorf("%s arrives as %+v, want %+v", released, received, request)
	}
}
