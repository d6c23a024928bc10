package loglimit

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

const (
	// repeatsMost warnings or errors with the same text are written in a
	// minute. The first line of the next minute says how many were left out.
	repeatsMost = 60
	// repeatsTexts bounds the texts that are counted.
	repeatsTexts = 1024
)

// Handler keeps a trouble that lasts from filling the disk with lines that say the
// same. What is below a warning, such as the trail of who did what, is not touched.
type Handler struct {
	slog.Handler
	counts *repeatCounts // of all handlers that come from one
}

type repeatCounts struct {
	now  func() time.Time
	mu   sync.Mutex // guards the following
	text map[string]*Limiter
}

// NewHandler returns a Handler that passes records on to h.
func NewHandler(h slog.Handler) *Handler {
	return &Handler{h, &repeatCounts{now: time.Now, text: map[string]*Limiter{}}}
}

// Handle implements slog.Handler.
func (r *Handler) Handle(ctx context.Context, record slog.Record) error {
	if record.Level >= slog.LevelWarn {
		write, leftOut := r.counts.take(record.Message)
		if !write {
			return nil
		}
		if leftOut > 0 {
			record = record.Clone()
			record.AddAttrs(slog.Int("left_out_before", leftOut))
		}
	}
	return r.Handler.Handle(ctx, record)
}

func (c *repeatCounts) take(text string) (write bool, leftOut int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.text[text] == nil {
		if len(c.text) >= repeatsTexts {
			clear(c.text)
		}
		c.text[text] = new(Limiter)
	}
	return c.text[text].Allow(c.now, repeatsMost)
}

// WithAttrs implements slog.Handler.
func (r *Handler) WithAttrs(a []slog.Attr) slog.Handler {
	return &Handler{r.Handler.WithAttrs(a), r.counts}
}

// WithGroup implements slog.Handler.
func (r *Handler) WithGroup(name string) slog.Handler {
	return &Handler{r.Handler.WithGroup(name), r.counts}
}
