package hub

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/config"
)

func TestLogLinesFollowTheSettings(t *testing.T) {
	for _, level := range []string{"debug", "info", "warn", "error"} {
		l := NewLogger(config.LoggingConfig{Level: level, Format: "json"}, io.Discard)
		if l.Enabled(t.Context(), -4) != (level == "debug") || !l.Enabled(t.Context(), 8) {
			t.Errorf("level %s", level)
		}
	}
}

func TestEachFormatLimitsRepeatedErrors(t *testing.T) {
	for _, format := range []string{"text", "json"} {
		var out bytes.Buffer
		log := NewLogger(config.LoggingConfig{Level: "info", Format: format}, &out)
		for i := range 1000 {
			log.With("core", i).Error("again")
			log.Info("shown")
		}
		if again, shown := strings.Count(out.String(), "again"), strings.Count(out.String(), "shown"); again != 60 || shown != 1000 {
			t.Errorf("%s: %d errors and %d other lines, want 60 and 1000", format, again, shown)
		}
	}
}
