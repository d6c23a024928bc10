package rest

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
)

func TestAnErrorPointsToTheLogOnlyIfTheLogHasItsID(t *testing.T) {
	metrics, err := NewMetrics(prometheus.NewRegistry(), "test")
	if err != nil {
		t.Fatal(err)
	}
	internal := errors.New("a bug")
	for _, err := range []error{device.ErrArgument, device.ErrUnavailable, ErrNotYet, internal} {
		for _, streamed := range []bool{false, true} {
			var log strings.Builder
			s := NewSurface(slog.New(slog.NewTextHandler(&log, nil)), metrics, nil, nil, 0, nil)
			c := s.NewCall(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))
			check := func(f Failure, message string) []byte {
				if f.Logged != strings.Contains(log.String(), c.RequestID) || strings.Contains(message, c.RequestID) != errors.Is(err, internal) {
					t.Errorf("%v: got %+v with the log %q", err, f, log.String())
				}
				return nil
			}
			if streamed {
				f := c.Classify(err)
				check(f, f.Message(err))
			} else {
				s.Answer(c, func(context.Context, *Call) error { return err }, check)
			}
		}
	}
}
