package pipelinecmd

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/cmd/cases"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
)

// checkedScript is what pipeline check says of a script.
type checkedScript struct {
	File     string             `json:"file"`
	Pipeline string             `json:"pipeline,omitempty"` // in a YAML file
	Runs     bool               `json:"runs"`
	Findings []pipeline.Mistake `json:"findings"`
	Warnings []string           `json:"warnings"` // about what runs but is probably not meant
}

func newPipelineCheckCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check FILE...",
		Short: "Check query files for errors, without a node",
		Long: "Check the query in each FILE, and print every error and warning with its line and column.\n" +
			"The command needs no running node. The file name - reads standard input.\n\n" +
			"A FILE is SQL, or the YAML that gemello pipeline apply takes. For SQL, the command assumes that\n" +
			"the user functions and reference data exist, and prints a warning for each. For YAML, lines\n" +
			"count from the start of each pipeline's query.\n\n" +
			"The exit code is 0 if all queries are valid, 1 if a query has an error, and 2 if a file\n" +
			"cannot be read.",
		Args: cobra.MinimumNArgs(1),
		Example: "gemello pipeline check alarms.asaql\n" +
			"gemello pipeline check --json alarms.asaql totals.sql",
	}
	asJSON := cmd.Flags().Bool("json", false, "print the result as one JSON document")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var checked []checkedScript
		run, unread := 0, error(nil)
		for _, arg := range args {
			found, err := checkFile(a, arg)
			if err != nil {
				if unread == nil {
					unread = config.Usagef("pipeline check: %v", err)
				}
				continue
			}
			for _, s := range found {
				if checked = append(checked, s); s.Runs {
					run++
				}
			}
		}
		if err := printChecked(a, checked, *asJSON); err != nil {
			return err
		}
		switch {
		case unread != nil:
			return unread
		case run < len(checked):
			return fmt.Errorf("pipeline check: only %d of %d queries are valid", run, len(checked))
		case *asJSON:
			return nil
		}
		_, err := fmt.Fprintf(a.Stdout, "%d of %d valid\n", run, len(checked))
		return err
	}
	return cmd
}

// checkFile checks the query of a SQL file, or each pipeline of a YAML file. The error says that the
// file cannot be read.
func checkFile(a *cli.App, file string) (checked []checkedScript, _ error) {
	comments := textfile.SQLComments
	if isYAML(file) {
		comments = textfile.HashComments
	}
	name, text, err := a.ReadText(file, comments)
	if err != nil {
		return nil, err
	}
	defs, err := parsePipelines(name, text) // standard input has no extension, so any text may be YAML
	switch {
	case err != nil && isYAML(file):
		return []checkedScript{{File: name, Findings: []pipeline.Mistake{{Message: err.Error()}}, Warnings: []string{}}}, nil
	case err != nil:
		d := pipeline.Default()
		d.Name, d.Query, d.Assume = "check", string(text), true
		return []checkedScript{checkScript(name, d)}, nil
	}
	for _, d := range defs {
		s := checkScript(name, d)
		s.Pipeline = d.Name
		checked = append(checked, s)
	}
	return checked, nil
}

// isYAML reports whether a file has the extension of YAML.
func isYAML(file string) bool {
	extension := strings.ToLower(filepath.Ext(file))
	return extension == ".yaml" || extension == ".yml"
}

// checkScript compiles a query as for a source with several partitions, such as the hub's
// devices.
func checkScript(name string, d pipeline.Definition) checkedScript {
	queries, err := pipelines.Compile(&d, false)
	if err == nil {
		err = pipelines.CheckLimits(&d, queries)
	}
	s := checkedScript{File: name, Runs: err == nil, Findings: cases.Findings(err)}
	s.Warnings = pipeline.Texts(pipelines.Warnings(&d, queries))
	if s.Findings == nil {
		s.Findings = []pipeline.Mistake{} // in JSON a list
	}
	return s
}

func printChecked(a *cli.App, checked []checkedScript, asJSON bool) error {
	if asJSON {
		if checked == nil {
			checked = []checkedScript{}
		}
		e := json.NewEncoder(a.Stdout)
		e.SetIndent("", "  ")
		return e.Encode(checked)
	}
	for _, s := range checked {
		place := s.File
		if s.Pipeline != "" {
			place += ": pipeline " + s.Pipeline
		}
		for _, f := range s.Findings {
			at := place
			if f.Line > 0 {
				at = fmt.Sprintf("%s:%d:%d", place, f.Line, f.Column)
			}
			if _, err := fmt.Fprintf(a.Stdout, "%s: %s\n", printable.Text(at), printable.Text(f.Message)); err != nil {
				return err
			}
		}
		for _, w := range s.Warnings {
			if _, err := fmt.Fprintf(a.Stdout, "%s: warning: %s\n", printable.Text(place), printable.Text(w)); err != nil {
				return err
			}
		}
	}
	return nil
}
