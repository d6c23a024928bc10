package cli_test

import (
	"os"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

// Nobody needs to hear that a command works which says so itself, or that is followed.
func TestCommandsThatTalkAreNotSpokenOf(t *testing.T) {
	root := cmdtest.Root(t)
	for line, want := range map[string]bool{
		"serve": true, "log": true, "tail": true, "bench mqtt": true, "completion bash": true,
		"log verify": false, "device import": false, "backup": false, "backup verify": false, "pipeline apply": false,
	} {
		cmd, _, err := root.Find(strings.Fields(line))
		if err != nil || cli.Talks(cmd) != want {
			t.Errorf("%s: %v, want %v; %v", line, !want, want, err)
		}
	}
}

// A link in a file would stay there.
func TestLinksAreForTerminalsAlone(t *testing.T) {
	device, err := os.OpenFile("/dev/zero", os.O_WRONLY, 0) // a character device, as terminals are
	if err != nil {
		t.Skip(err)
	}
	defer device.Close()
	file, err := os.Create(t.TempDir() + "/log")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	if cli.IsTerminal(null) {
		t.Errorf("%s is taken for a terminal", os.DevNull)
	}
	if w := (&cli.App{Stdout: file, Stderr: &strings.Builder{}}).Terminal(); w != nil {
		t.Errorf("%T is taken for a terminal", w)
	}
	if w := (&cli.App{Stdout: file, Stderr: device}).Terminal(); w != device {
		t.Errorf("standard error is a terminal, got %T", w)
	}
	a := &cli.App{Stdout: device, Stderr: device}
	a.Watch()
	if w := a.Terminal(); w != a.Stdout {
		t.Errorf("standard output is a terminal, got %T", w)
	}
}
