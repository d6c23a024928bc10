//go:build lives

package lives

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/test/lives/story"
)

// inParallel calls do for each item, on all processors and roughly in order.
func inParallel[T any](items []T, do func(T)) {
	queue := make(chan T)
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for item := range queue {
				do(item)
			}
		})
	}

	for _, item := range items {
		queue <- item
	}
	close(queue)
	workers.Wait()
}

// shrink returns the verdict of the shortest part of a story that fails in the same way.
func shrink(t *testing.T, s story.Story, failed verdict) verdict {
	story.Shrink(s[1:failed.Steps], func(actions story.Story) bool {
		v, _ := play(t.Context(), orderFor(slices.Concat(s[:1], actions)))
		isSame := failed.Failure.isLike(v.Failure)
		if isSame {
			failed = v
		}
		return isSame
	})
	return failed
}

// tell writes a failed life as a story that can be played again.
func tell(v verdict) string {
	finding := "# " + strings.ReplaceAll(v.Failure.String(), "\n", "\n# ")
	return fmt.Sprintf("%s\n\n# After %d actions:\n%s\n", strings.Join(v.Transcript, "\n"), v.Steps-1, finding)
}

func save(t *testing.T, name string, v verdict) {
	if *saveFlag == "" {
		return
	}

	file := filepath.Join(*saveFlag, name+".txt")
	err := os.MkdirAll(*saveFlag, 0o777)
	if err == nil {
		err = os.WriteFile(file, []byte(tell(v)), 0o666)
	}
	if err != nil {
		t.Errorf("cannot save the story: %v", err)
		return
	}
	fmt.Printf("To play the story again, run: make lives STORY=%s\n", file)
}

// summary adds up the verdicts of a run.
type summary struct {
	mu      sync.Mutex
	lives   int
	failed  []uint64
	cpu     time.Duration
	counts  counts
	longest int              // in days
	met     map[string][]int // the seeds that have met each known fault
}

func (s *summary) add(seed uint64, v verdict, cpu time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.lives++
	s.cpu += cpu
	s.longest = max(s.longest, v.Counts.Days)
	if v.Failure != nil {
		s.failed = append(s.failed, seed)
	}

	s.counts.Days += v.Counts.Days
	s.counts.Rests += v.Counts.Rests
	s.counts.Readings += v.Counts.Readings
	s.counts.Expired += v.Counts.Expired
	s.counts.Rows += v.Counts.Rows
	s.counts.Warned += v.Counts.Warned
	s.counts.Excused += v.Counts.Excused

	if s.met == nil {
		s.met = map[string][]int{}
	}
	for _, name := range v.knownFaults() {
		s.met[name] = append(s.met[name], int(seed))
	}
}

func (s *summary) String() string {
	if s.lives == 0 {
		return ""
	}

	c := s.counts
	text := fmt.Sprintf("%d lives of %d days in all (the longest %d), at %.1f lives per CPU minute\n", s.lives, c.Days, s.longest, float64(s.lives)/s.cpu.Minutes())
	text += fmt.Sprintf("%d readings, of which %d expired; %d rests judged %d rows; %d wrong rows had a warning, and %d findings were known\n",
		c.Readings, c.Expired, c.Rests, c.Rows, c.Warned, c.Excused)
	for _, name := range slices.Sorted(maps.Keys(s.met)) {
		text += fmt.Sprintf("  known fault %s: %d lives, first at seed %d\n", name, len(s.met[name]), slices.Min(s.met[name]))
	}

	if len(s.failed) > 0 {
		slices.Sort(s.failed)
		text += "failed seeds: " + strings.ReplaceAll(strings.Trim(fmt.Sprint(s.failed), "[]"), " ", ",") + "\n"
	}
	return text + fmt.Sprintf("lives: %d passed, %d failed\n", s.lives-len(s.failed), len(s.failed))
}
