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

// checkLimitFlags refuses an empty value for a flag that narrows what a command changes. Such a value is
// usually an unset shell variable, and would select everything. A command that only reads accepts an empty
// filter, and an empty --condition is the documented way to route all messages.
func checkLimitFlags(cmd *cobra.Command) error {
	if cmd.Annotations[readOnlyAnnotation] != "" {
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
		if key, ok := value.(*keyFlag); ok {
			text = key.texts[len(key.texts)-1]
		}
		if strings.TrimSpace(text) == "" {
			return config.Usagef("%s: --%s is empty, so it would limit nothing; give it a value, or omit the flag", commandName(cmd), name)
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
