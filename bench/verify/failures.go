package verify

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/api/client"
)

// failures counts what clients were answered instead of what they had asked for.
type failures struct {
	mu     sync.Mutex // guards counts
	counts map[string]int
}

// answered finds the status that a device got.
var answered = regexp.MustCompile(`^status (\d+)`)

func (f *failures) add(what string, err error) {
	if err == nil || errors.Is(err, context.Canceled) {
		return
	}
	why := "no connection"
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, errNoAnswer) {
		why = "timeout"
	} else if e, ok := errors.AsType[*client.Error](err); ok {
		why = e.Code
	} else if m := answered.FindStringSubmatch(err.Error()); m != nil {
		why = m[1]
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.counts == nil {
		f.counts = map[string]int{}
	}
	f.counts[what+": "+why]++
}

func (f *failures) String() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	var all []string
	for _, why := range slices.Sorted(maps.Keys(f.counts)) {
		all = append(all, fmt.Sprintf("%d × %s", f.counts[why], why))
	}
	return strings.Join(all, ", ")
}
