package datacmd

import (
	"fmt"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/printable"
)

// appliedFile is what "type apply" or "dashboard apply" has done with a file.
type appliedFile struct {
	Name     string             `json:"name"`
	Result   string             `json:"result"` // created, updated, unchanged or valid
	Readers  []string           `json:"readers,omitzero"`
	Warnings []string           `json:"warnings,omitzero"`
	Effects  []*resource.Effect `json:"effects,omitzero"`
}

// applyFiles calls apply for each definition, and prints the results.
func applyFiles[T any](f *cli.AdminFlags, all []T, apply func(T) (appliedFile, error)) error {
	var applied []appliedFile
	var planned []*resource.Effect
	for _, definition := range all {
		out, err := apply(definition)
		if err != nil {
			return err
		}
		if f.DryRun {
			planned = append(planned, out.Effects...)
			f.App.Warn(out.Warnings...)
			continue
		}
		applied = append(applied, out)
		if !f.JSON {
			fmt.Fprintln(f.App.Stdout, out.Result, out.Name)
			for _, reader := range out.Readers {
				fmt.Fprintln(f.App.Stdout, printable.Text(reader))
			}
			f.App.Warn(out.Warnings...)
		}
		if err := f.PrintEffects(out.Effects); err != nil {
			return err
		}
	}
	if f.JSON && !f.DryRun {
		return f.PrintJSON(applied)
	}
	return f.PrintEffects(planned)
}
