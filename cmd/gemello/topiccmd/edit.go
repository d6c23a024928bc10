package topiccmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/resource"
)

// editAndPrint is [cli.CallAndPrint] for a call that changes resources. A dry run prints only the effects.
func editAndPrint[T any](f *cli.AdminFlags, method, path string, body any, show func(io.Writer, *T) error) error {
	return f.WithClient(f.Cmd, func(ctx context.Context, c *cli.AdminClient) error {
		var raw json.RawMessage
		var response T
		effects, err := f.Edit(ctx, c, method, path, nil, body, &raw)
		switch {
		case err != nil || f.DryRun:
		case f.JSON:
			err = f.PrintRaw(raw)
		case json.Unmarshal(raw, &response) != nil:
			err = fmt.Errorf("cannot decode the response to %s %s", method, path)
		default:
			err = show(f.App.Stdout, &response)
		}
		if err != nil {
			return err
		}
		return f.PrintEffects(effects)
	})
}

// printDeletion prints a line or its JSON form, unless the deletion was a dry run, and then the effects.
func printDeletion(f *cli.AdminFlags, effects []*resource.Effect, text string, object map[string]any) (err error) {
	switch {
	case f.DryRun:
	case f.JSON:
		err = f.PrintJSON(object)
	default:
		_, err = fmt.Fprint(f.App.Stdout, text)
	}
	return cmp.Or(err, f.PrintEffects(effects))
}
