package root

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

// checkLimitFlags refuses an empty value for a flag that narrows what a command changes. Such a value is
// usually an unset shell variable, and would select everything. A command that only reads accepts an empty
// filter, and an empty --condition is the documented way to route all messages.
func checkLimitFlags(cmd *cobra.Command) error {
	if cmd.Annotations[cli.ReadOnlyAnnotation] != "" {
		return nil
	}
	names := []string{"devices", "where", "confirm"}
	if cmd.Name() == "delete" {
		names = append(names, "module") // without a module, the whole device is deleted
	}
	for _, name := range names {
		if !cmd.Flags().Changed(name) {
			continue
		}
		value := cmd.Flags().Lookup(name).Value
		text := value.String()
		if key, ok := value.(*cli.KeyFlag); ok {
			text = key.Texts[len(key.Texts)-1]
		}
		if strings.TrimSpace(text) == "" {
			return config.Usagef("%s: --%s is empty, so it would limit nothing; give it a value, or omit the flag", cli.CommandName(cmd), name)
		}
	}
	return nil
}
