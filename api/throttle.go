package api

import (
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/throttle"
)

// Throttle counts operations against the rates of the hub. It must not block.
type Throttle interface {
	// Take counts n operations and returns 0, or counts none and returns when
	// to try again.
	Take(c throttle.Class, n int) time.Duration
}

// take counts n operations of a class.
func (s *Service) take(c throttle.Class, n int) error {
	if s.throttle == nil || c == "" || n <= 0 {
		return nil
	}
	if wait := s.throttle.Take(c, n); wait > 0 {
		return &rest.Throttled{Class: c, Wait: wait}
	}
	return nil
}

// methodUnit is what direct methods are metered in (azure-iot-wire 11), bytes.
const methodUnit = 4 << 10

// cost is the class of an operation and how much of it a request counts for.
// The class follows from the operation's name, so that a new one has its own.
func cost(operation string, bodyBytes int64) (throttle.Class, int) {
	has := func(words ...string) bool {
		for _, w := range words {
			if strings.Contains(operation, w) {
				return true
			}
		}
		return false
	}
	switch {
	case has("job"):
		return throttle.Jobs, 1
	case has("configuration"):
		return throttle.Configurations, 1
	case has("query"):
		return throttle.Queries, 1
	case has("method", "invoke", "digital_twin_c"):
		return throttle.Methods, 1 + int(max(bodyBytes, 0)/methodUnit)
	case has("command", "feedback", "file_notice"):
		return throttle.C2D, 1
	case has("twin") && strings.HasPrefix(operation, "get"):
		return throttle.TwinReads, 1
	case has("twin"):
		return throttle.TwinUpdates, 1
	}
	return throttle.Registry, 1
}
