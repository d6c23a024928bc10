package root

import (
	"io"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gemello/gemello/cmd/gemello/cli"
)

// warnOfRepeatedFlags warns of each flag that has lost a value to a later value. The values may be secrets,
// so only a flag with the method Repeated shows them.
func warnOfRepeatedFlags(a *cli.App, cmd *cobra.Command, args []string) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.AddFlagSet(cmd.Flags())
	last, warned := map[pflag.Value]string{}, map[pflag.Value]bool{}  // two names of one flag share a Value
	_ = flags.ParseAll(args, func(f *pflag.Flag, text string) error { // cobra has accepted these arguments
		if before, given := last[f.Value]; given && before != text && !warned[f.Value] && !isList(f.Value) {
			result := "only the last value is used"
			if own, ok := f.Value.(interface{ Repeated() string }); ok {
				result = own.Repeated()
			}
			a.Warn("--" + f.Name + " takes one value, so " + result)
			warned[f.Value] = true
		}
		last[f.Value] = text
		return nil
	})
}

func isList(v pflag.Value) bool {
	key, isKey := v.(*cli.KeyFlag)
	_, isSlice := v.(pflag.SliceValue)
	return isSlice || v.Type() == "stringToString" || (isKey && key.Joins)
}
