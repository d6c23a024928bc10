package loglimit

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"
)

func TestATroubleThatLastsFillsNoDisk(t *testing.T) {
	var out bytes.Buffer
	h := NewHandler(slog.NewTextHandler(&out, nil))
	log := slog.New(h)
	now := time.Unix(0, 0)
	h.counts.now = func() time.Time { return now }
	for i := range 1000 {
		log.With("core", i).Error("again", "i", i)
		log.Info("shown", "i", i)
	}
	if n := strings.Count(out.String(), "again"); n != repeatsMost {
		t.Errorf("%d lines of one text", n)
	}
	if n := strings.Count(out.String(), "shown"); n != 1000 {
		t.Errorf("%d of 1000 lines that are no warnings", n)
	}
	log.Error("other")
	now = now.Add(time.Minute)
	out.Reset()
	log.Error("again")
	if !strings.Contains(out.String(), "left_out_before") || !strings.Contains(out.String(), "940") {
		t.Errorf("%q does not say how many were left out", out.String())
	}
}
