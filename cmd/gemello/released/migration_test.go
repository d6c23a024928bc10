package released_test

import (
	"bufio"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/internal/dev/testbuild"
)

var readyInLog = regexp.MustCompile(`\bready\b`)

var stepInLog = regexp.MustCompile(`migrating the hub's data.*step\W+(\d+).*of\W+(\d+)`)

// killAtEachStep starts nodes on a directory that needs the migration, and kills each of them at a later step. Steps are
// quick, so a node may have finished a step or two when the signal arrives.
func killAtEachStep(t *testing.T, data, release string) {
	t.Helper()
	killedAt, steps := killAtStep(t, data, release, 1)
	if killedAt != 1 {
		t.Fatalf("the first node was killed at step %d of the migration", killedAt)
	}

	for killedAt > 0 && killedAt < steps {
		killedAt, _ = killAtStep(t, data, release, killedAt+1)
	}
}

// killAtStep returns the step at which it has killed a node, and the number of steps. Both are 0 if the node was ready first.
func killAtStep(t *testing.T, data, release string, least int) (step, steps int) {
	t.Helper()
	node := cmdtest.Shell{}.Command(testbuild.Program(t), slices.Concat(cmdtest.KilledHubArgs(), releasedFlags(release), cmdtest.LoopbackListeners(), []string{"--data", data})...)
	log, err := node.StderrPipe()
	if err == nil {
		node.Stdout = node.Stderr
		err = node.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = node.Process.Kill(), node.Wait() }() // the signal makes Wait fail

	for lines := bufio.NewScanner(log); lines.Scan() && !readyInLog.MatchString(lines.Text()); {
		if m := stepInLog.FindStringSubmatch(lines.Text()); m != nil {
			step, _ = strconv.Atoi(m[1])
			steps, _ = strconv.Atoi(m[2])
		}
		if step >= least {
			return step, steps
		}
	}
	return 0, 0
}
