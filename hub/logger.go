package hub

import (
	"io"
	"log/slog"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/loglimit"
)

// NewLogger writes what the configuration asks for, lines that repeat less often.
func NewLogger(c config.LoggingConfig, w io.Writer) *slog.Logger {
	var level slog.Level
	// validated: the four names are slog's
	_ = level.UnmarshalText([]byte(c.Level))
	o := &slog.HandlerOptions{Level: level}
	if c.Format == "json" {
		return slog.New(loglimit.NewHandler(slog.NewJSONHandler(w, o)))
	}
	return slog.New(loglimit.NewHandler(slog.NewTextHandler(w, o)))
}
