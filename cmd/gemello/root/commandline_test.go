package root_test

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

// commandLines returns the calls of gemello in a text for a shell, without what is
// around them: continued lines are one, and $(gemello …) is a call of its own.
func commandLines(text string) (calls []string) {
	text = strings.ReplaceAll(text, "\\\n", " ")
	for line := range strings.Lines(text) {
		for _, part := range strings.Split(strings.ReplaceAll(line, "$(", "\x00"), "\x00") {
			part = strings.TrimSpace(part)
			for _, before := range []string{"$ ", "bin/", "sudo ", "source <("} {
				part = strings.TrimPrefix(part, before)
			}
			if strings.HasPrefix(part, "gemello ") {
				calls = append(calls, part)
			}
		}
	}
	return calls
}

// parses reports why a call would be refused before its command runs; path is the command
// that it must name, "" any.
func parses(root *cobra.Command, line, path string) error {
	words, err := cmdtest.ShellWords(line)
	if err != nil {
		return err
	}
	cmd, rest, err := root.Find(words[1:])
	if err != nil {
		return err
	}
	if path != "" && cmd.CommandPath() != path {
		return fmt.Errorf("is %s, want %s", cmd.CommandPath(), path)
	}
	if cmd.Annotations[cli.GroupAnnotation] != "" {
		return errors.New("names no command")
	}
	if err := cmd.ParseFlags(rest); err != nil {
		return err
	}
	return cmd.ValidateArgs(cmd.Flags().Args())
}

// exists reports whether a call in running text names a command and flags that are there;
// arguments may be left out.
func exists(root *cobra.Command, line string) error {
	words, err := cmdtest.ShellWords(line)
	if err != nil {
		return err
	}
	cmd, rest, err := root.Find(words[1:])
	if err != nil {
		return err
	}
	if cmd.Annotations[cli.GroupAnnotation] != "" && len(rest) > 0 && !strings.HasPrefix(rest[0], "-") {
		return fmt.Errorf("%s has no %s", cmd.CommandPath(), rest[0])
	}
	for _, word := range rest {
		name, _, _ := strings.Cut(strings.TrimPrefix(word, "--"), "=")
		if strings.HasPrefix(word, "--") && cmd.Flags().Lookup(name) == nil {
			return fmt.Errorf("%s has no flag --%s", cmd.CommandPath(), name)
		}
	}
	return nil
}
