package verify

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// history is what happened in a run, for whoever has to find out why it failed. It is kept
// in the run's directory.
type history struct {
	dir string

	mu     sync.Mutex // guards the following
	events []event
}

type event struct {
	at         time.Time
	node, what string
	detail     bool // for the file alone
}

const (
	historyFile = "history.txt"
	// maxEvents bounds the history; a run that has more repeats itself.
	maxEvents = 200_000
)

func (e event) String() string { return fmt.Sprintf("%s  %-8s %s", clock(e.at), e.node, e.what) }

func (h *history) add(node, format string, args ...any) {
	h.addEvent(event{at: time.Now(), node: node, what: fmt.Sprintf(format, args...)})
}

func (h *history) addEvent(e event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.events) < maxEvents {
		h.events = append(h.events, e)
	}
}

// write puts what happened and what processes said of it into one file, in order, and
// returns the last lines without details.
func (h *history) write(processes []string, last int) ([]string, error) {
	h.mu.Lock()
	all := slices.Clone(h.events)
	h.mu.Unlock()
	for _, name := range processes {
		said, err := readSaid(filepath.Join(h.dir, name+".log"), name)
		if err != nil {
			return nil, err
		}
		all = append(all, said...)
	}
	slices.SortStableFunc(all, func(a, b event) int { return a.at.Compare(b.at) })
	var lines, shown []string
	for _, e := range all {
		lines = append(lines, e.String())
		if !e.detail {
			shown = append(shown, e.String())
		}
	}
	err := os.WriteFile(filepath.Join(h.dir, historyFile), []byte(strings.Join(lines, "\n")+"\n"), 0o600)
	return shown[max(0, len(shown)-last):], err
}

// readSaid returns what a process logged, without what it says for developers alone.
func readSaid(file, node string) (said []event, err error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() && len(said) < maxEvents {
		stamp, rest, _ := strings.Cut(lines.Text(), " ")
		at, err := time.Parse("time="+time.RFC3339Nano, stamp)
		if err != nil || strings.HasPrefix(rest, "level=DEBUG") {
			continue
		}
		said = append(said, event{at: at, node: node, what: strings.TrimPrefix(rest, "level=")})
	}
	return said, lines.Err()
}
