//go:build lives

package lives

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/pprof"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/test/lives/story"
)

// Each life has a process of its own. A panic or a hang then fails only that life, no pool or cache carries
// anything from one life to the next, and a life ends without stopping its hub.

// orderVariable names the file with the order for a process that plays one story.
const orderVariable = "GEMELLO_LIFE"

// order is what a process gets from the test that has started it.
type order struct {
	Story   story.Story
	Options lifeOptions
	Profile string // a file for the CPU profile, or empty
}

// hangsAfter is the real time after which a life counts as hung. The longest lives take a minute.
const hangsAfter = 15 * time.Minute

func (o order) verdictFile() string { return filepath.Join(o.Options.Dir, "verdict.json") }

func TestMain(m *testing.M) {
	flag.Parse()
	if err := prepareRuntime(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	os.Exit(m.Run())
}

// obey plays the story of an order, and ends the process.
func obey(t *testing.T, orderFile string) {
	var o order
	text, err := os.ReadFile(orderFile)
	if err == nil {
		err = json.Unmarshal(text, &o)
	}
	if err != nil {
		t.Fatal(err)
	}
	if o.Profile != "" {
		file, err := os.Create(o.Profile)
		if err != nil || pprof.StartCPUProfile(file) != nil {
			t.Fatalf("cannot write the profile %s: %v", o.Profile, err)
		}
	}

	// The channel is from outside the bubble, so the clock stops once the life has reported.
	verdicts := make(chan verdict)
	go synctest.Test(t, func(*testing.T) {
		live(o.Story, o.Options, func(v verdict) {
			verdicts <- v
			<-verdicts
		})
	})

	v := <-verdicts
	pprof.StopCPUProfile()
	if err := os.WriteFile(o.verdictFile(), []byte(jsonOf(v)), 0o600); err != nil {
		t.Fatal(err)
	}
	os.Exit(0)
}

// play runs a story in a new process, and returns the verdict with the CPU time that it took.
func play(ctx context.Context, o order) (verdict, time.Duration) {
	crashed := func(format string, args ...any) verdict {
		lines := strings.Split(strings.TrimSpace(o.Story.String()), "\n")
		return verdict{Failure: &finding{Rule: runs, Table: "process", Text: fmt.Sprintf(format, args...)}, Transcript: lines, Steps: len(o.Story)}
	}

	dir, err := os.MkdirTemp("", "gemello-life-")
	if err != nil {
		return crashed("%v", err), 0
	}
	defer os.RemoveAll(dir)

	o.Options.Dir = dir
	orderFile := filepath.Join(dir, "order.json")
	if err := os.WriteFile(orderFile, []byte(jsonOf(o)), 0o600); err != nil {
		return crashed("%v", err), 0
	}

	ctx, cancel := context.WithTimeout(ctx, hangsAfter)
	defer cancel()
	process := exec.CommandContext(ctx, os.Args[0], "-test.run", "^TestLives$")
	process.Cancel = func() error { return process.Process.Signal(syscall.SIGQUIT) } // which prints the stacks
	process.WaitDelay = 10 * time.Second

	// On one processor, a life wastes no time on waking threads, and its schedule varies less.
	process.Env = []string{orderVariable + "=" + orderFile, "GOMAXPROCS=1", "GOGC=300", "TMPDIR=" + dir}
	var output bytes.Buffer
	process.Stdout, process.Stderr = &output, &output
	if o.Options.Verbose {
		process.Stdout = os.Stdout
	}

	err = process.Run()
	if process.ProcessState == nil {
		return crashed("%v", err), 0
	}
	cpu := process.ProcessState.UserTime() + process.ProcessState.SystemTime()

	var v verdict
	text, readErr := os.ReadFile(o.verdictFile())
	if readErr != nil || json.Unmarshal(text, &v) != nil {
		const longest = 6000
		return crashed("the process has crashed or hung (%v):\n%.*s", err, longest, output.String()), cpu
	}
	return v, cpu
}
