package verify

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
)

// unit is one device of a run with several nodes. By one session with any of them it sends
// telemetry, reports properties, hears of desired ones, runs methods and takes commands.
type unit struct {
	*line
	sender            *sender
	partition         int
	desired, reported patches
	told              notifications
}

const (
	// impatience is how long a device waits for an acknowledgement before it tries
	// another node.
	impatience = 3 * time.Second
	// settling is how long a device takes to settle a command at most.
	settling = 100 * time.Millisecond
	// The pauses between attempts to connect double from one to the other.
	firstBackoff, lastBackoff = 50 * time.Millisecond, 2 * time.Second
)

func newUnit(id string, key credential.Key, partition int, at func() *endpoint, m *methods, c *commands) *unit {
	u := &unit{partition: partition}
	retry := pause.Backoff{First: firstBackoff, Max: lastBackoff}
	u.line = &line{id: id, key: key, at: at, wait: retry.Delay, hears: func(number int) hearing {
		return hearing{
			desired: func(version int64, patch []byte) { u.told.hear(number, version, patch) },
			method: func(s *session, rid, _ string, payload []byte) {
				var call struct{ Call int }
				if json.Unmarshal(payload, &call) != nil {
					call.Call = -1 // which nobody has called
				}
				says := rand.Int64N(1 << 50)
				m.ran(id, call.Call, says)
				_ = s.answer(rid, 200, fmt.Appendf(nil, `{"said":%d}`, says)) // else the connection is broken
			},
			command: func(s *session, packet uint16, messageID string) {
				settled := c.delivered(id, commandNumber(messageID), delivery{session: number, node: s.node, at: time.Now()})
				time.AfterFunc(rand.N(settling), func() {
					if s.settle(packet) == nil {
						settled(time.Now())
					}
				})
			},
		}
	}}
	return u
}

// publish sends telemetry with event times from a time on until over is closed and all is
// acknowledged.
func (u *unit) publish(ctx context.Context, from time.Time, perSecond float64, over <-chan struct{}) error {
	n := max(1, int(perSecond))
	u.sender.spread = time.Duration(float64(n) / perSecond * float64(time.Second))
	for {
		select {
		case <-over:
			return nil
		default:
		}
		if err := u.sender.batch(ctx, from, n); err != nil {
			return fmt.Errorf("the simulated device %s failed: %w", u.id, err)
		}
	}
}

// messageID names a command by its number.
func messageID(number int) string { return "command-" + strconv.Itoa(number) }

func commandNumber(id string) int {
	n, err := strconv.Atoi(strings.TrimPrefix(id, "command-"))
	if err != nil {
		return -1
	}
	return n
}
