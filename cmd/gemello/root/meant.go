package root

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gemello/gemello/internal/spelling"
)

// meant proposes what somebody meant who typed an unknown command or flag; "" is nothing
// near. cmd is the command that refused the line.
func meant(cmd *cobra.Command, args []string, err error) string {
	var unknown *pflag.NotExistError
	if errors.As(err, &unknown) {
		var flags []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) { flags = append(flags, f.Name) })
		if near := spelling.Nearest(unknown.GetSpecifiedName(), flags); near != "" {
			return spelling.Suggest("--" + near)
		}
		return ""
	}
	if !cmd.HasAvailableSubCommands() {
		return ""
	}
	typed := slices.IndexFunc(args, func(arg string) bool { return strings.Contains(err.Error(), "unknown command "+strconv.Quote(arg)) })
	if typed < 0 {
		return ""
	}
	var names []string
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			names = append(names, append([]string{sub.Name()}, sub.Aliases...)...)
		}
	}
	return spelling.DidYouMean(args[typed], names)
}
