package root_test

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/cmd/gemello/root"
)

func TestHelpFitsATerminal(t *testing.T) {
	goType := regexp.MustCompile(`\*\w+\.[A-Z]`)
	cli.EachCommand(cmdtest.Root(t), func(cmd *cobra.Command) {
		var b strings.Builder
		cmd.SetOut(&b)
		if err := cmd.Help(); err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(b.String()) {
			line = strings.TrimSuffix(line, "\n")
			if utf8.RuneCountInString(line) > root.HelpWidth || strings.HasSuffix(line, " ") {
				t.Errorf("%s: %q is wider than %d columns, or ends with a blank", cmd.CommandPath(), line, root.HelpWidth)
			}
			if goType.MatchString(line) {
				t.Errorf("%s: %q has a type of Go", cmd.CommandPath(), line)
			}
			for _, word := range []string{"*main.", "stringToString", "stringArray", "=true|false", "int32", "float64"} {
				if strings.Contains(line, word) {
					t.Errorf("%s: %q has %s", cmd.CommandPath(), line, word)
				}
			}
		}
	})
}

// Examples are typed as they are printed.
func TestEachCommandHasExamplesThatParse(t *testing.T) {
	// Parsing changes the flags of a command, so each of its examples gets another tree of commands.
	var roots []*cobra.Command
	cli.EachCommand(cmdtest.Root(t), func(cmd *cobra.Command) {
		path := strings.TrimPrefix(cmd.CommandPath(), "gemello ")
		switch area, _, _ := strings.Cut(path, " "); {
		case !cmd.Runnable() || cmd.HasSubCommands() || area == "bench" || area == "completion" || area == "help":
			return
		case cmd.Example == "":
			t.Errorf("%s has no example", path)
			return
		}
		for i, line := range commandLines(cmd.Example) {
			if i == len(roots) {
				roots = append(roots, cmdtest.Root(t))
			}
			if err := parses(roots[i], line, cmd.CommandPath()); err != nil {
				t.Errorf("%s: %s: %v", path, line, err)
			}
		}
	})
}

func TestHelpListsEveryCommandInItsGroup(t *testing.T) {
	_, help, _ := cmdtest.Shell{}.Run(t, "help", "--all")
	if !regexp.MustCompile(`(?s)\nDevices:\n.*  twin .*\nStreams:\n.*  tail .*\nOperations:\n.*  serve .*\nTools:\n.*  version `).MatchString(help) {
		t.Errorf("the groups are missing or out of order:\n%s", help)
	}
	for _, cmd := range cmdtest.Root(t).Commands() {
		if n := strings.Count(help, "\n  "+cmd.Name()+"  "); n != 1 {
			t.Errorf("%s is listed %d times", cmd.Name(), n)
		}
	}
}

func TestHelpLeadsWithADozenCommandsAndNamesAllOthers(t *testing.T) {
	_, help, _ := cmdtest.Shell{}.Run(t, "--help")
	everyday, others, _ := strings.Cut(help, "\nMore commands")
	described := 0
	for _, cmd := range cmdtest.Root(t).Commands() {
		if strings.Contains(everyday, "\n  "+cmd.Name()+"  ") {
			described++
		} else if !regexp.MustCompile(" " + cmd.Name() + "[,\n]").MatchString(others) {
			t.Errorf("%s is not named", cmd.Name())
		}
	}
	if described != 12 {
		t.Errorf("%d commands are described, want 12:\n%s", described, help)
	}
}
