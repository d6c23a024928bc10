package historysim

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// The periods of the history in a node under test.
const (
	Interval = 100 * time.Millisecond // between two copies
	Hour     = 500 * time.Millisecond
	Day      = 3 * time.Second
	Grace    = 2 * time.Second // in a cluster, for how long a replaced file stays for its readers
)

// The kinds of work that a node reports, and the steps that begin and end each of them.
const (
	copying, merging, removing = "copy", "merge", "remove"
	begin, end                 = "begin", "end"
)

// The test and its nodes share a directory with these files. A write takes about a millisecond, so a
// kill at a random time would seldom hit one. Instead:
//
//  1. Each node appends a line to the trace for each step of its work.
//  2. The test creates a trap, whose name has the step.
//  3. The first node that reaches the step renames the trap, and waits while the renamed file exists.
//  4. The test kills or freezes that node, and removes the file.
//
// After a kill, the trace shows which work the node had begun and not ended.
const traceFile = "trace"

type step struct{ work, name string }

func trapPath(dir string, s step) string { return filepath.Join(dir, "trap-"+s.work+"-"+s.name) }

func heldPath(dir string, pid int) string { return filepath.Join(dir, fmt.Sprint("held-", pid)) }

// Steps returns the function that a node under test calls at each step of its work on the history.
// The function blocks while the test holds the node.
func Steps(dir string) func(work, name string) {
	held := heldPath(dir, os.Getpid())
	return func(work, name string) {
		// If the trace cannot be written, the test fails because its kills hit nothing.
		if f, err := os.OpenFile(filepath.Join(dir, traceFile), os.O_WRONLY|os.O_APPEND, 0); err == nil {
			fmt.Fprintln(f, os.Getpid(), work, name)
			f.Close()
		}
		if os.Rename(trapPath(dir, step{work, name}), held) == nil {
			for exists(held) {
				time.Sleep(time.Millisecond)
			}
		}
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// trace follows the steps that the nodes report.
type trace struct {
	file    *os.File
	lines   *bufio.Reader
	partial string           // the start of a line whose end has not been written yet
	open    map[activity]int // how often the work has begun and not ended
	ended   map[activity]int
}

type activity struct {
	pid  int
	work string
}

func newTrace(dir string) (*trace, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	f, err := os.Create(filepath.Join(dir, traceFile))
	if err != nil {
		return nil, err
	}
	return &trace{file: f, lines: bufio.NewReader(f), open: map[activity]int{}, ended: map[activity]int{}}, nil
}

// follow reads the new lines of the trace.
func (t *trace) follow() error {
	for {
		text, err := t.lines.ReadString('\n')
		if t.partial += text; errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		var a activity
		var name string
		if _, err := fmt.Sscan(t.partial, &a.pid, &a.work, &name); err != nil {
			return fmt.Errorf("cannot parse the line %q of %s: %w", strings.TrimSpace(t.partial), t.file.Name(), err)
		}
		t.partial = ""
		switch name {
		case begin:
			t.open[a]++
		case end:
			t.open[a]--
			t.ended[a]++
		}
	}
}

// endedByOthers returns how often processes other than pid have ended a kind of work.
func (t *trace) endedByOthers(pid int, work string) (n int) {
	for a, count := range t.ended {
		if a.pid != pid && a.work == work {
			n += count
		}
	}
	return n
}
