package cli

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLongCommandsSayHowFarTheyAre(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out, err bytes.Buffer
		a := &App{Stdout: &out, Stderr: &err}
		a.Watch()
		said := func(want string) {
			t.Helper()
			synctest.Wait()
			a.Progress.mu.Lock()
			defer a.Progress.mu.Unlock()
			if got := err.String(); got != want {
				t.Errorf("%q, want %q", got, want)
			}
			err.Reset()
		}
		a.Progress.Begin("device import")
		a.Progress.Add(4000, "lines")
		<-time.After(progressAfter - time.Millisecond)
		said("")
		<-time.After(time.Millisecond)
		said("device import: 4000 lines, 2s")
		blank := "\r" + strings.Repeat(" ", len("device import: 4000 lines, 2s")) + "\r"
		_, _ = a.Stderr.Write([]byte("line 7: refused\n"))
		said(blank + "line 7: refused\n")
		<-time.After(progressEvery)
		said("device import: 4000 lines, 3s")
		_, _ = a.Stdout.Write([]byte("imported\n"))
		said(blank)
		<-time.After(time.Hour)
		said("")
		if out.String() != "imported\n" {
			t.Errorf("standard output: %q", out.String())
		}
	})
}
