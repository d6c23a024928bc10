package definition

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/duration"
)

// The values of Action.
const (
	ActionTwin    = "twin"
	ActionCommand = "command"
	ActionMethod  = "method"
)

// The defaults of an action's limits.
const (
	DefaultMaxAge = "5m"
	DefaultRate   = "100/10s"
)

// maxRate is the greatest number of actions that a rate may name.
const maxRate = 1_000_000

// ActionLimits are the parsed limits of an action.
type ActionLimits struct {
	MaxAge time.Duration
	// A device gets Count actions in every Period, and Count actions at once after a pause.
	Count  int
	Period time.Duration
}

// ActionLimits checks the options of an action, and returns its limits with defaults applied.
func (s *Sink) ActionLimits() (l ActionLimits, err error) {
	if s.Action != ActionTwin && s.Action != ActionCommand && s.Action != ActionMethod {
		return l, fmt.Errorf("unknown action %.40q; use 'twin', 'command' or 'method'", s.Action)
	}
	switch hasTopic, hasResponse := s.MQTTTopic != "", s.MQTTResponseTopic != ""; {
	case s.Action == ActionTwin && hasTopic:
		return l, errors.New("a twin update has no MQTT topic; remove the topic, or use the action 'command' or 'method'")
	case s.Action != ActionMethod && hasResponse:
		return l, errors.New("only the action 'method' has an MQTT response topic")
	case s.Action == ActionMethod && hasTopic != hasResponse:
		return l, errors.New("a method call on MQTT topics needs both an MQTT topic and an MQTT response topic")
	}
	l.MaxAge, err = duration.Parse(cmp.Or(s.MaxAge, DefaultMaxAge))
	if err != nil || l.MaxAge < time.Second || l.MaxAge > device.MaxActionAge {
		return l, fmt.Errorf("invalid maximum age %.40q; use a duration from 1s to 24h, such as 5m", s.MaxAge)
	}
	count, period, _ := strings.Cut(cmp.Or(s.Rate, DefaultRate), "/")
	switch period {
	case "s", "m", "h", "d":
		period = "1" + period
	case "min": // as the hub's other rate limits spell it
		period = "1m"
	}
	if l.Count, err = strconv.Atoi(count); err == nil {
		l.Period, err = duration.Parse(period)
	}
	if err != nil || l.Count < 1 || l.Count > maxRate || l.Period < time.Millisecond || l.Period > 24*time.Hour {
		return l, fmt.Errorf("invalid rate %.40q; use a number from 1 to %d for a period of at most 24h, such as 10/s, 1/m or 100/10s", s.Rate, maxRate)
	}
	return l, nil
}
