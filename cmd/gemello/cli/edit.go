package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/pmezard/go-difflib/difflib"

	"github.com/gemello/gemello/api/resourceapi"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/printable"
)

// AddDryRun declares --dry-run for a command that calls [AdminFlags.Edit].
func (f *AdminFlags) AddDryRun() {
	f.Cmd.Flags().BoolVar(&f.DryRun, "dry-run", false, "print what would change and what that would break, but change nothing")
}

// Edit makes a call that changes resources, or its dry run. It decodes the response into out, which may be nil,
// and returns the effects.
func (f *AdminFlags) Edit(ctx context.Context, c *AdminClient, method, path string, query url.Values, body, out any) ([]*resource.Effect, error) {
	q := url.Values{}
	maps.Copy(q, query)
	if f.DryRun {
		q.Set("dryRun", "true")
	}
	var raw json.RawMessage
	if err := c.Call(ctx, method, path, q, http.Header{"Prefer": {resourceapi.PreferEffects}}, body, &raw); err != nil || raw == nil {
		return nil, err
	}
	var response resourceapi.Effects
	err := json.Unmarshal(raw, &response)
	if err == nil && out != nil {
		err = json.Unmarshal(raw, out)
	}
	return response.Effects, err
}

// PrintEdit prints the result of an edit, and then its effects. With --json, the result is asJSON; otherwise
// show prints it. A dry run has no result.
func (f *AdminFlags) PrintEdit(effects []*resource.Effect, asJSON any, show func() error) error {
	var err error
	switch {
	case f.DryRun:
	case f.JSON:
		err = f.printValue(asJSON)
	default:
		err = show()
	}
	return cmp.Or(err, f.PrintEffects(effects))
}

// PrintEffects prints the changed settings and the warnings of an edit, below the command's own line. After a dry
// run, it prints all that the command has to say.
func (f *AdminFlags) PrintEffects(effects []*resource.Effect) error {
	for _, e := range effects {
		if !f.JSON {
			if f.DryRun {
				fmt.Fprintf(f.App.Stdout, "%s would be %s\n", printable.Text(e.Title()), e.Result)
			}
			PrintChanges(f.App.Stdout, e, f.DryRun)
		}
		f.App.Warn(slices.Concat(e.Warnings, e.Breaks)...)
	}
	if f.DryRun && f.JSON {
		return f.PrintJSON(resourceapi.Effects{Effects: effects})
	}
	return nil
}

// DeleteResource deletes the resource that a path names, and says what that breaks.
func (f *AdminFlags) DeleteResource(path string, q url.Values, name string) error {
	return f.EditAndPrint(f.deletion(path, q, name))
}

// Warn prints warnings, each on one line, which a terminal wraps.
func (a *App) Warn(warnings ...string) {
	for _, warning := range warnings {
		PrintWrapped(a.Stderr, "warning: %s\n", printable.Text(warning))
	}
}

// PrintChanges prints the changed settings of an effect as indented lines.
func PrintChanges(w io.Writer, e *resource.Effect, withCosts bool) {
	var lines []string
	for _, c := range e.Changes {
		lines = append(lines, changeLines(c)...)
	}
	if withCosts {
		for _, cost := range e.Costs {
			lines = append(lines, "note: "+cost)
		}
		for _, loss := range e.Losses {
			lines = append(lines, "loss: "+loss)
		}
	}
	for _, line := range lines {
		fmt.Fprintln(w, " ", printable.Text(strings.ReplaceAll(line, "\t", "    ")))
	}
}

func changeLines(c resource.Change) []string {
	if !strings.Contains(c.From+c.To, "\n") {
		shown := func(value string) string {
			if value == "" {
				return "(default)"
			}
			return value
		}
		return []string{fmt.Sprintf("%s: %s -> %s", c.Key, shown(c.From), shown(c.To))}
	}
	lines := []string{c.Key + ":"}
	before, after := slices.Collect(strings.Lines(c.From)), slices.Collect(strings.Lines(c.To))
	isEqual := func(op difflib.OpCode) bool { return op.Tag == 'e' }
	ops := slices.DeleteFunc(difflib.NewMatcher(before, after).GetOpCodes(), isEqual)

	replacesOneLine := len(ops) == 1 && ops[0].I2-ops[0].I1 == 1 && ops[0].J2-ops[0].J1 == 1
	if replacesOneLine {
		from, to := strings.TrimSpace(before[ops[0].I1]), strings.TrimSpace(after[ops[0].J1])
		if from != to && from != "" && to != "" { // or else the line would not show the change
			return []string{fmt.Sprintf("%s, line %d: %s -> %s", c.Key, ops[0].J1+1, from, to)}
		}
	}

	for _, op := range ops {
		for _, line := range before[op.I1:op.I2] {
			lines = append(lines, "  - "+strings.TrimRight(line, "\r\n"))
		}
		for _, line := range after[op.J1:op.J2] {
			lines = append(lines, "  + "+strings.TrimRight(line, "\r\n"))
		}
	}
	return lines
}
