package cmdtest

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/dev/testbuild"
)

// Program is gemello in a child process, which ends with the test.
type Program struct {
	*Node
	cmd    *exec.Cmd
	Output *Screen
	Name   string // of the node
}

func (s Shell) StartProgram(t *testing.T, data string, args ...string) *Program {
	t.Helper()
	p := &Program{Node: &Node{Data: data}, cmd: s.Command(testbuild.Program(t), append(args, "--data", data)...), Output: &Screen{}}
	p.cmd.Stdout, p.cmd.Stderr = p.Output, p.Output
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if p.Kill(); t.Failed() {
			t.Logf("the output of the program in %s ends with:\n%s", data, p.Output.Find(`(?s)(.{0,1000})$`))
		}
	})
	return p
}

// StartLogProgram runs "gemello log" with its data below dir, and waits for its address.
func StartLogProgram(t *testing.T, dir string) (log *Program, seed string) {
	t.Helper()
	log = Shell{}.StartProgram(t, filepath.Join(dir, "log"), "log", "--listen", "127.0.0.1:0")
	hubtest.Eventually(t, "the log listens", func() bool {
		seed = log.Output.Find(`(?m)^listening on (\S+)\n`)
		return seed != ""
	})
	return log, seed
}

func (p *Program) Kill() {
	_ = p.cmd.Process.Kill() // it may have ended by itself
	_ = p.cmd.Wait()         // which says that it was killed
}

// Says waits until the output of a command matches a pattern, and returns its exit code and output.
func (p *Program) Says(t *testing.T, pattern string, args ...string) (code int, stdout string) {
	t.Helper()
	Poll(t, pattern+" in the output of "+args[0], func() bool {
		code, stdout, _ = p.Run(t, "", args...)
		return regexp.MustCompile(pattern).MatchString(stdout)
	})
	return code, stdout
}
