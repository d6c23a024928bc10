package agent

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/edge/agent/driver"
)

// maxEvents is the number of lines that GetModuleLogs can return for each system module.
const maxEvents = 200

// events writes to the gateway's log, and keeps the latest lines as the logs of the system modules.
// The rest of the gateway's log is not exposed to the hub.
type events struct {
	logger *slog.Logger
	now    func() time.Time

	mu    sync.Mutex
	lines map[string][]driver.Line // by the ID of the system module
}

// add logs a message with details, which are pairs of a key and a value.
func (e *events) add(level slog.Level, module, message string, details ...any) {
	e.logger.Log(context.Background(), level, message, details...)

	severity := map[slog.Level]int{slog.LevelError: 3, slog.LevelWarn: 4, slog.LevelInfo: infoSeverity}[level]
	now := e.now()
	text := fmt.Sprintf("<%d> %s %s", severity, now.UTC().Format(time.RFC3339), message)
	for pair := range slices.Chunk(details, 2) {
		text += fmt.Sprintf(" %v=%v", pair[0], pair[1])
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.lines == nil {
		e.lines = map[string][]driver.Line{}
	}
	lines := append(e.lines[module], driver.Line{Time: now, Text: describe(text, nil, maxOutcomeText)})
	e.lines[module] = lines[max(0, len(lines)-maxEvents):]
}

// of returns a reader for the lines of a system module.
func (e *events) of(module string) logReader {
	return func(_ context.Context, _ driver.LogOptions, yield func(driver.Line) bool) error {
		e.mu.Lock()
		lines := e.lines[module] // lines are only appended, so these stay as they are
		e.mu.Unlock()
		for _, line := range lines {
			if !yield(line) {
				break
			}
		}
		return nil
	}
}
