package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/spelling"
)

// CommandGroup makes a command that only holds others and says so when one is missing
// or unknown.
func CommandGroup(use, short string, subs ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use:   use,
		Short: short,
		Args:  cobra.ArbitraryArgs, Annotations: map[string]string{GroupAnnotation: "yes"},
		// Flags behind a mistyped command are those of the command that was meant.
		FParseErrWhitelist: cobra.FParseErrWhitelist{UnknownFlags: true},
		RunE: func(cmd *cobra.Command, args []string) error {
			names := make([]string, 0, len(subs))
			for _, s := range subs {
				names = append(names, s.Name())
			}
			allowed := strings.Join(names, ", ")
			if len(args) == 0 {
				return config.Usagef("%q requires a subcommand: %s", CommandName(cmd), allowed)
			}
			return config.Usagef("%s: unknown subcommand %q%s; available subcommands: %s", CommandName(cmd), args[0], spelling.DidYouMean(args[0], names), allowed)
		},
	}
	cmd.AddCommand(subs...)
	return cmd
}

// GroupAnnotation marks commands that only hold others.
const GroupAnnotation = "group"

// EachCommand visits a command and all commands below it.
func EachCommand(cmd *cobra.Command, visit func(*cobra.Command)) {
	visit(cmd)
	for _, sub := range cmd.Commands() {
		EachCommand(sub, visit)
	}
}

// ParentFlagName is the hidden flag that makes a child process end with its parent.
const ParentFlagName = "end-with-stdin"
