//go:build lives

package lives

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/bench/verify/faults"
	"github.com/gemello/gemello/test/lives/story"
)

// storiesDir has the saved stories. The script run.sh runs the tests in the repository's top folder.
const storiesDir = "test/lives/stories"

// The script run.sh sets these flags from the variables of make lives.
var (
	seedsFlag   = flag.String("seeds", "", "the seeds of random lives, such as 7,100-199")
	freshFlag   = flag.Uint64("fresh", 0, "how many random lives to play with new seeds")
	nodesFlag   = flag.Int("nodes", 1, "the nodes of those lives: 1 or 3")
	storiesFlag = flag.String("stories", "", "a pattern of the files of saved stories")
	breakFlag   = flag.String("break", "", "plant this fault of gemello verify --break, and stop at the first life that fails")
	findFlag    = flag.String("find", "", "do not excuse this known fault, and stop at the first life that has it")
	shrinkFlag  = flag.Int("shrink", 3, "how many failed lives to shrink")
	saveFlag    = flag.String("save", "", "the folder for the stories of failed lives")
	verboseFlag = flag.Bool("verbose", false, "print each step, the output of commands and the logs of the nodes")
	profileFlag = flag.String("profile", "", "write the CPU profile of a single life to this file")
)

func orderFor(s story.Story) order {
	return order{Story: s, Options: lifeOptions{Planted: *breakFlag, Wanted: *findFlag, Verbose: *verboseFlag}, Profile: *profileFlag}
}

// TestLives plays random stories.
func TestLives(t *testing.T) {
	if file := os.Getenv(orderVariable); file != "" {
		obey(t, file)
	}

	seeds, err := parseSeeds(*seedsFlag)
	if err != nil {
		t.Fatal(err)
	}
	checkFlags(t)
	seeds = append(seeds, freshSeeds(*freshFlag)...)
	if len(seeds) == 0 && *storiesFlag == "" {
		t.Fatal("there is no life to play; give seeds, a number of fresh seeds or a story")
	}

	var failures atomic.Int64
	var sum summary
	inParallel(seeds, func(seed uint64) {
		isSearchOver := (*breakFlag != "" || *findFlag != "") && failures.Load() > 0
		if isSearchOver {
			return
		}

		s := randomStory(seed, *nodesFlag)
		v, cpu := play(t.Context(), orderFor(s))
		sum.add(seed, v, cpu)
		if v.Failure == nil {
			return
		}

		t.Fail()
		fmt.Printf("FAIL seed %d: %s\n", seed, v.Failure)
		name := fmt.Sprintf("seed-%d-nodes-%d", seed, *nodesFlag)
		if failures.Add(1) <= int64(*shrinkFlag) {
			v = shrink(t, s, v)
			fmt.Printf("\nThe story of seed %d:\n\n%s\n", seed, tell(v))
		}
		save(t, name, v)
	})
	fmt.Print(sum.String())

	if wanted := *breakFlag + *findFlag; wanted != "" && len(seeds) > 0 && failures.Load() == 0 {
		fmt.Printf("no life has shown the fault %s; try more seeds\n", wanted)
	}
}

// TestStories plays saved stories. The story of a known fault must fail as listed, and any other must pass.
func TestStories(t *testing.T) {
	if *storiesFlag == "" {
		return
	}
	checkFlags(t)

	files := []string{*storiesFlag}
	if _, err := os.Stat(*storiesFlag); err != nil {
		files, _ = filepath.Glob(*storiesFlag) // a bad pattern matches nothing
	}
	if len(files) == 0 {
		t.Fatalf("no story matches %s; give its path from the top of the repository", *storiesFlag)
	}

	inParallel(files, func(file string) {
		s, err := load(file)
		if err != nil {
			t.Errorf("cannot read the story %s: %v", file, err)
			return
		}

		name := strings.TrimSuffix(filepath.Base(file), ".txt")
		v := playUntil(t, orderFor(s), func(v verdict) bool { return !isKnown(name) || slices.Contains(v.Excused, name) })

		switch {
		case v.Failure != nil:
			t.Errorf("the story %s fails:\n\n%s", file, tell(v))
		case isKnown(name) && !slices.Contains(v.Excused, name):
			t.Errorf("the story %s passes; if its fault is fixed, remove the entry from knownFaults in test/lives/known_test.go", file)
		case len(v.Skipped) > 0: // such a story may no longer test anything
			t.Errorf("in the story %s, nothing happens in the steps %q; remove them, or add the steps that they need", file, v.Skipped)
		default:
			fmt.Printf("ok %s: %d readings and %d rows, known faults %v\n", name, v.Counts.Readings, v.Counts.Rows, v.knownFaults())
		}
	})
}

// playUntil repeats a story until it fails, or shows the expected fault. A fault that depends on a race counts as gone
// only if it stays away many times. A failure is never repeated.
func playUntil(t *testing.T, o order, showsFault func(verdict) bool) (v verdict) {
	const attempts = 25

	for range attempts {
		v, _ = play(t.Context(), o)
		if v.Failure != nil || showsFault(v) {
			break
		}
	}
	return v
}

func TestEachKnownFaultHasAStory(t *testing.T) {
	for _, k := range knownFaults() {
		if _, err := load(filepath.Join(storiesDir, k.name+".txt")); err != nil {
			t.Errorf("%v; find a story with make lives FIND=%s SEEDS=1-500", err, k.name)
		}
	}
}

// A checker is trusted only after it has caught a planted fault.
func TestPlantedFaultsAreCaught(t *testing.T) {
	inParallel([]faults.Fault{faults.Ack, faults.Commit, faults.Snapshot, faults.Repair}, func(fault faults.Fault) {
		s, err := load(filepath.Join(storiesDir, "catches-"+string(fault)+".txt"))
		if err != nil {
			t.Error(err)
			return
		}

		v := playUntil(t, order{Story: s, Options: lifeOptions{Planted: string(fault)}}, func(verdict) bool { return false })
		if v.Failure == nil || v.Failure.Rule == runs {
			t.Errorf("no rule has caught the fault %s (%v); find another story with make lives BREAK=%[1]s SEEDS=1-50", fault, v.Failure)
		}
	})
}

func TestRandomStoriesHaveEachActionAndCanBeSaved(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(200) {
		s := randomStory(seed, 1+int(seed%2)*2)
		saved, err := story.Parse(s.String())
		if err == nil {
			_, _, err = read(saved)
		}
		if err != nil || saved.String() != randomStory(seed, 1+int(seed%2)*2).String() {
			t.Fatalf("seed %d: %v in\n%s", seed, err, s)
		}

		for _, step := range s {
			seen[step.Verb] = true
		}
	}

	for _, k := range actionKinds() {
		if !seen[k.verb] {
			t.Errorf("no story has the action %s", k.verb)
		}
	}
}

func checkFlags(t *testing.T) {
	if _, err := faults.Parse(*breakFlag); err != nil {
		t.Fatal(err)
	}
	if *findFlag != "" && !isKnown(*findFlag) {
		t.Fatalf("there is no known fault %s; see test/lives/known_test.go", *findFlag)
	}
	if *nodesFlag != 1 && *nodesFlag != 3 {
		t.Fatalf("a life cannot have %d nodes; use 1 or 3", *nodesFlag)
	}
}

func isKnown(name string) bool {
	return slices.ContainsFunc(knownFaults(), func(k knownFault) bool { return k.name == name })
}

// parseSeeds reads a list of seeds and ranges.
func parseSeeds(text string) (seeds []uint64, err error) {
	const most = 1_000_000

	for _, item := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' }) {
		low, high, isRange := strings.Cut(item, "-")
		if !isRange {
			high = low
		}

		first, errFirst := strconv.ParseUint(low, 10, 63)
		last, errLast := strconv.ParseUint(high, 10, 63)
		if errFirst != nil || errLast != nil || last-first >= most {
			return nil, fmt.Errorf("cannot read the seeds %q; write a number, or a rising range of at most a million such as 100-199", item)
		}
		for seed := first; seed <= last; seed++ {
			seeds = append(seeds, seed)
		}
	}
	return seeds, nil
}

func freshSeeds(count uint64) (seeds []uint64) {
	first := rand.Uint64N(1e9)
	for i := range count {
		seeds = append(seeds, first+i)
	}

	if count > 0 {
		fmt.Printf("the fresh seeds are %d-%d\n", first, first+count-1)
	}
	return seeds
}

func load(file string) (story.Story, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	s, err := story.Parse(string(text))
	if err != nil {
		return nil, err
	}
	_, _, err = read(s)
	return s, err
}
