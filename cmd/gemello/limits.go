package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/hub/config"
)

// checkLimitFlags refuses an empty value for a flag that narrows what a command affects. Such a value is
// usually an unset shell variable, and would select everything.
func checkLimitFlags(cmd *cobra.Command) error {
	for _, name := range []string{"devices", "where", "condition", "confirm"} {
		if !cmd.Flags().Changed(name) {
			continue
		}
		value := cmd.Flags().Lookup(name).Value
		text := value.String()
		if key, ok := value.(*keyFlag); ok {
			text = key.texts[len(key.texts)-1]
		}
		if strings.TrimSpace(text) == "" {
			return config.Usagef("%s: --%s is empty, so it would limit nothing; give a condition, or omit the flag", commandName(cmd), name)
		}
	}
	return nil
}

// noteResponse keeps the log positions of a response, and prints its warnings about limited operators.
func (f *adminFlags) noteResponse(h http.Header) {
	f.positions.note(h)
	var warnings []export.Warning
	_ = json.Unmarshal([]byte(h.Get(export.HeaderWarnings)), &warnings) // most responses have no such header
	for _, w := range warnings {
		if w.Code == api.TagWarning {
			fmt.Fprintln(f.app.stderr, "warning:", config.OneLine(w.Message))
		}
	}
}
