package access

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
)

type auditLog struct {
	Store
	down  bool
	lines []device.SettingChange
}

func (l *auditLog) Audit(_ context.Context, lines ...device.SettingChange) error {
	if l.down {
		return errors.New("the log is down")
	}
	l.lines = append(l.lines, lines...)
	return nil
}

func TestAFloodOfSignInsIsCountedInFewLines(t *testing.T) {
	const events, periods, perSource, sources = 600, 3, 2, 4
	for down, most := range map[bool]int{false: periods * (sources*(perSource+1) + 1), true: sources*(perSource+1) + 1} {
		log := &auditLog{down: down}
		g := &Gate{o: Options{Store: log}, successes: newTrail("", "", 1, 1), failures: newTrail("", "", perSource, sources)}
		for i := range events {
			from, at := device.Audit{Address: strconv.Itoa(i % 20)}, time.Duration(i)*periods*limitPeriod/events
			g.failures.add(from, from, "count=1", at)
			g.flushTrails(t.Context(), at)
		}
		log.down = false
		g.flushTrails(t.Context(), time.Hour)
		sum := 0
		for _, l := range log.lines {
			n, _ := strconv.Atoi(strings.TrimPrefix(l.Object, "count="))
			sum += n
		}
		if sum != events || len(log.lines) > most {
			t.Errorf("log down: %t: %d lines count %d events; want at most %d lines for %d events", down, len(log.lines), sum, most, events)
		}
	}
}
