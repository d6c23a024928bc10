package root_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/internal/dev/testbuild"
)

// A new Debian has bash and not the package bash-completion.
func TestBashCompletesWithoutItsPackage(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("needs bash")
	}
	code, script, stderr := cmdtest.Shell{}.Run(t, "completion", "bash")
	if code != cli.ExitDone {
		t.Fatal(stderr)
	}
	dir := t.TempDir()
	exe := testbuild.Program(t)
	if err := os.Symlink(exe, filepath.Join(dir, "gemello")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ words, line, want string }{
		{"gemello pipeli", "gemello pipeli", "pipeline"},
		{"gemello pipeline ex", "gemello pipeline ex", "explain"},
		{"gemello tail --fol", "gemello tail --fol", "--follow"},
		{"gemello serve --data = x --listeners.ht", "gemello serve --data=x --listeners.ht", "--listeners.https"},
	} {
		words := strings.Fields(c.words)
		typed := script + "\nCOMP_WORDS=(" + c.words + ") COMP_CWORD=" + string(rune('0'+len(words)-1)) +
			" COMP_LINE='" + c.line + "' COMP_POINT=${#COMP_LINE}\n__start_gemello\nprintf '%s\\n' \"${COMPREPLY[@]}\"\n"
		cmd := exec.CommandContext(t.Context(), bash, "--norc", "--noprofile")
		cmd.Stdin = strings.NewReader(typed)
		cmd.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"))
		out, err := cmd.Output() // on standard error bash says that nobody pressed Tab
		if err != nil || !strings.HasPrefix(strings.TrimSpace(string(out)), c.want) {
			t.Errorf("%s: %v, %q, want %s", c.line, err, out, c.want)
		}
	}
}
