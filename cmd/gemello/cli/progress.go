package cli

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
)

const (
	// progressAfter is how long somebody waits without a word.
	progressAfter = 2 * time.Second
	progressEvery = time.Second
	unitBytes     = "bytes"
)

// Progress tells on a terminal that a command works and how far it is, in a line that is
// gone when the command has something to say. A nil one says nothing.
type Progress struct {
	out io.Writer

	mu    sync.Mutex // guards what follows and writes to out
	what  string
	unit  string
	count int64
	drawn string // the bar, if the command knows how far it is
	since time.Time
	shown int // columns of the line that is there
	timer *time.Timer
}

// IsTerminal reports whether somebody watches what is written.
func IsTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return false
	}
	null, err := os.Stat(os.DevNull)
	return err != nil || !os.SameFile(info, null)
}

// dataOutput returns standard output for a command that writes a file there, and reports whether
// the output is a terminal. Unless it is, writing to it does not end the progress line.
func (a *App) dataOutput() (w io.Writer, terminal bool) {
	w = a.Stdout
	if beside, ok := w.(*besideProgress); ok {
		w = beside.to
	}
	if IsTerminal(w) {
		return a.Stdout, true
	}
	return w, false
}

// Watch gives the app a progress and keeps what commands write apart from it.
func (a *App) Watch() {
	a.Progress = &Progress{out: a.Stderr}
	a.Stdout = &besideProgress{progress: a.Progress, to: a.Stdout, ends: true}
	a.Stderr = &besideProgress{progress: a.Progress, to: a.Stderr}
}

// Talks reports whether a command says by itself that it works, or runs until it is
// interrupted.
func Talks(cmd *cobra.Command) bool {
	path := strings.Fields(cmd.CommandPath())[1:]
	switch strings.Join(path, " ") {
	case "serve", "log", "tail", "simulate", "verify":
		return true
	}
	return len(path) == 0 || path[0] == "bench" || path[0] == "completion" || strings.HasPrefix(path[0], cobra.ShellCompRequestCmd)
}

func (p *Progress) Begin(what string) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.what, p.since = what, time.Now()
	p.timer = time.AfterFunc(progressAfter, p.show)
}

// Add counts what is done.
func (p *Progress) Add(n int, unit string) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.count, p.unit = p.count+int64(n), unit
}

// Bar shows at once which share of the work is done, from 0 to 1.
func (p *Progress) Bar(done float64) {
	if p == nil {
		return
	}
	const width = 30
	percent := min(max(int(100*done), 0), 100)
	p.mu.Lock()
	p.drawn = fmt.Sprintf("[%-*s] %3d%%, ", width, strings.Repeat("#", percent*width/100), percent)
	p.mu.Unlock()
	p.show()
}

func (p *Progress) show() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.timer == nil {
		return
	}
	text := fmt.Sprintf("%s: %s", p.what, p.drawn)
	switch {
	case p.unit == unitBytes:
		text += fmt.Sprintf("%d MiB, ", p.count>>20)
	case p.count > 0:
		text += fmt.Sprintf("%d %s, ", p.count, p.unit)
	}
	text += time.Since(p.since).Truncate(time.Second).String()
	p.clearLocked()
	p.shown, _ = fmt.Fprint(p.out, text)
	p.timer.Reset(progressEvery)
}

func (p *Progress) clearLocked() {
	if p.shown > 0 {
		fmt.Fprintf(p.out, "\r%s\r", strings.Repeat(" ", p.shown))
		p.shown = 0
	}
}

func (p *Progress) End() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endLocked()
}

func (p *Progress) endLocked() {
	if p.timer != nil {
		p.timer.Stop()
		p.timer = nil
	}
	p.clearLocked()
}

// besideProgress writes where the line of a progress may stand.
type besideProgress struct {
	progress *Progress
	to       io.Writer
	ends     bool // the first write is the command's answer
}

func (w *besideProgress) Write(b []byte) (int, error) {
	w.progress.mu.Lock()
	defer w.progress.mu.Unlock()
	if w.ends {
		w.progress.endLocked()
	} else {
		w.progress.clearLocked()
	}
	return w.to.Write(b)
}

// Reader counts what is read of a file.
func (p *Progress) Reader(r io.Reader) io.Reader { return io.TeeReader(r, countedBytes{p}) }

// Writer counts what is written to a file.
func (p *Progress) Writer(w io.Writer) io.Writer { return io.MultiWriter(w, countedBytes{p}) }

type countedBytes struct{ progress *Progress }

func (c countedBytes) Write(b []byte) (int, error) {
	c.progress.Add(len(b), unitBytes)
	return len(b), nil
}

// Terminal is where a person reads what the program says, nil if nobody does. A link must
// not stay in a file.
func (a *App) Terminal() io.Writer {
	for _, w := range []io.Writer{a.Stdout, a.Stderr} {
		to := w
		if b, ok := w.(*besideProgress); ok {
			to = b.to
		}
		if IsTerminal(to) {
			return w
		}
	}
	return nil
}
