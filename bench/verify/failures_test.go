package verify

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/gemello/gemello/api/client"
)

func TestFailuresAreCountedByTheirReason(t *testing.T) {
	f := &failures{}
	unavailable := client.ParseError(503, []byte(`{"error":{"code":"ServiceUnavailable","message":"partition 2 moves"}}`))
	for _, err := range []error{unavailable, unavailable, nil, context.Canceled, fmt.Errorf("Get: %w", context.DeadlineExceeded), errors.New("connect: connection refused"), errors.New("status 429: later")} {
		f.add("read", err)
	}
	if got, want := f.String(), "1 × read: 429, 2 × read: ServiceUnavailable, 1 × read: no connection, 1 × read: timeout"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
