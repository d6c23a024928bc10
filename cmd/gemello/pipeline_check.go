package main

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/cases"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/windows/pipeline"
)

// checkedScript is what pipeline check says of a script.
type checkedScript struct {
	File     string          `json:"file"`
	Runs     bool            `json:"runs"`
	Findings []cases.Finding `json:"findings"`
	Warnings []string        `json:"warnings"` // about what runs but is probably not meant
}

func newPipelineCheckCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check FILE...",
		Short: "Say of queries whether they run, and what hinders those that don't",
		Long: "Say of each file with a query whether a hub runs it, with line and column of everything\n" +
			"that hinders it, and warn about what runs but is probably not meant.\n" +
			"No node is needed. - is standard input. The exit code is 0 when all run,\n" +
			"1 when one does not, and 2 when a file can't be read.",
		Args: cobra.MinimumNArgs(1),
	}
	asJSON := cmd.Flags().Bool("json", false, "print one JSON document")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var checked []checkedScript
		run, unread := 0, error(nil)
		for _, arg := range args {
			name, text, err := a.readText(arg, textfile.SQLComments)
			if err != nil {
				if unread == nil {
					unread = config.Usagef("pipeline check: %v", err)
				}
				continue
			}
			s := checkScript(name, string(text))
			if checked = append(checked, s); s.Runs {
				run++
			}
		}
		if err := a.printChecked(checked, *asJSON); err != nil {
			return err
		}
		switch {
		case unread != nil:
			return unread
		case run < len(checked):
			return fmt.Errorf("pipeline check: %d of %d run", run, len(checked))
		case *asJSON:
			return nil
		}
		_, err := fmt.Fprintf(a.stdout, "%d of %d run\n", run, len(checked))
		return err
	}
	return cmd
}

// checkScript compiles a query as for a source with several partitions, such as the hub's
// devices.
func checkScript(name, text string) checkedScript {
	d := pipeline.Default()
	d.Name, d.Query = "check", text
	queries, err := pipelines.Compile(&d, false)
	if err == nil {
		err = pipelines.CheckLimits(&d, queries)
	}
	s := checkedScript{File: name, Runs: err == nil, Findings: cases.Findings(err)}
	s.Warnings = pipeline.Texts(pipelines.Warnings(&d, queries))
	if s.Findings == nil {
		s.Findings = []cases.Finding{} // in JSON a list
	}
	return s
}

func (a *app) printChecked(checked []checkedScript, asJSON bool) error {
	if asJSON {
		if checked == nil {
			checked = []checkedScript{}
		}
		e := json.NewEncoder(a.stdout)
		e.SetIndent("", "  ")
		return e.Encode(checked)
	}
	for _, s := range checked {
		for _, f := range s.Findings {
			at := s.File
			if f.Line > 0 {
				at = fmt.Sprintf("%s:%d:%d", s.File, f.Line, f.Column)
			}
			if _, err := fmt.Fprintf(a.stdout, "%s: %s\n", printable.Text(at), printable.Text(f.Message)); err != nil {
				return err
			}
		}
		for _, w := range s.Warnings {
			if _, err := fmt.Fprintf(a.stdout, "%s: warning: %s\n", printable.Text(s.File), printable.Text(w)); err != nil {
				return err
			}
		}
	}
	return nil
}
