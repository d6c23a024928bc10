package rest

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/internal/share"
)

// steadyBody is an endless body that arrives at 20 KB/s.
type steadyBody struct{}

func (steadyBody) Read(p []byte) (int, error) {
	n := min(len(p), 2001)
	<-time.After(time.Duration(n) * time.Second / 20_000)
	return n, nil
}

func TestASlowBodyKeepsItsPlaceOnlyWhileNobodyWaits(t *testing.T) {
	for _, wanted := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			places := share.New(share.Options{Size: 1})
			c := &Call{W: httptest.NewRecorder(), R: httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", steadyBody{})}
			place, _ := places.TakeFor(c.ChargeTo(t.Context(), share.User("slow"), share.New(share.Options{Size: 1 << 30})), 1)
			ended := make(chan error)
			go func() {
				_, err := c.RawBody(1 << 20)
				place.Release()
				ended <- err
			}()
			if wanted {
				ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
				defer cancel()
				if _, err := places.Wait(ctx, share.User("other"), 1); err != nil {
					t.Error(err)
				}
			}
			if err := <-ended; errors.Is(err, share.ErrStalled) != wanted {
				t.Errorf("the place is wanted: %v, and the slow request got %v", wanted, err)
			}
		})
	}
}
