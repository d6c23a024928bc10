package pipelinecmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/cases"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/wholefile"
	"github.com/gemello/gemello/sql/pipeline"
)

func newPipelineTestCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "test CASE.yaml|DIRECTORY...",
		Short: "Test queries and alarm rules against expected rows, without a node",
		Long: "Run queries over records from files, and compare the results with the expected rows. The\n" +
			"command needs no running node, and writes files only with --update or --junit.\n\n" +
			"A minimal test case:\n\n" +
			"    query: alarms.asaql\n" +
			"    inputs: {telemetry: in.jsonl}\n" +
			"    expect: {alarms: out.jsonl}\n\n" +
			"To test an alarm rule, give rule instead of query, and list the events that you expect:\n\n" +
			"    rule: {when: temperature > 30}\n" +
			"    inputs: [{deviceId: d1, temperature: 31}]\n" +
			"    expect: [{key: d1, state: raised}]\n\n" +
			"For an actor, state gives the starting state and expect_state the final state, each as a list\n" +
			"such as [{key: d1, state: {n: 1}}]. The command prints what actors pass to console.log.\n\n" +
			"To test a query over messages that are not JSON, set format and its settings in the test case,\n" +
			"as in a pipeline. The flags with these names override the settings of all test cases. A test\n" +
			"does not connect to a registry; list its schemas in the test case, as in schemas: {1: order.avsc}.\n\n" +
			"For a DIRECTORY, the command runs all files in it and in its subdirectories that are named\n" +
			"case.yaml, NAME.case.yaml or testConfig.json.\n\n" +
			"The exit code is 0 if all rows are as expected, 1 if some rows differ, and 2 if a test case\ncannot run, for example because an input record is unreadable.",
		Args: cobra.MinimumNArgs(1),
		Example: "gemello pipeline test alarms.case.yaml\n" +
			"gemello pipeline test tests --junit results.xml\n" +
			"gemello pipeline test tests --update",
	}
	fs := cmd.Flags()
	update := fs.Bool("update", false, "overwrite the files of expected rows with the actual rows where they differ")
	junit := fs.String("junit", "", "also write the results to this file as JUnit XML")
	allowRefused := fs.Bool("allow-refused", false, "run the test even if some input records are unreadable, and count those records (default: fail with exit code 2)")
	defaults := pipeline.Default()
	settings := cli.PipelineFlags(cmd, &defaults, "format", "delimiter", "header", "columns", "proto", "message", "precision", "decoder", "schema", "registry")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		// The process ends before most of its garbage is worth collecting.
		defer debug.SetGCPercent(debug.SetGCPercent(400))
		t := &caseRun{app: a, settings: settings, options: cases.Options{Update: *update, AllowRefused: *allowRefused}}
		if err := t.run(cmd.Context(), args); err != nil {
			return err
		}
		if *junit != "" {
			text, err := t.report.XML()
			if err != nil {
				return err
			}
			if err := wholefile.Write(*junit, text, 0o644); err != nil {
				return config.Usagef("pipeline test: cannot write the file given with --junit: %v", err)
			}
		}
		return t.end()
	}
	return cmd
}

// caseRun is one call of pipeline test.
type caseRun struct {
	app                     *cli.App
	settings                map[string]*cli.KeyFlag // that override those of the cases
	options                 cases.Options
	report                  cases.Report
	passed, differ, stopped int
	refused                 int // records, in the cases that ran
}

func (t *caseRun) run(ctx context.Context, args []string) error {
	out := bufio.NewWriter(t.app.Stdout)
	for _, arg := range args {
		files, err := cases.Find(arg)
		if err != nil {
			return config.Usagef("pipeline test: %v", err)
		}
		for _, file := range files {
			list, err := cases.Load(file)
			if err != nil {
				list = nil
				if err := t.add(out, &cases.Outcome{Case: &cases.Case{File: file}, Err: err}, 0); err != nil {
					return err
				}
			}
			for _, c := range list {
				if err := cli.SetFromFlags(&c.Definition, t.settings); err != nil {
					return err
				}
				start := time.Now()
				o := c.RunContext(ctx, t.options)
				if err := ctx.Err(); err != nil {
					return errors.Join(fmt.Errorf("pipeline test: interrupted while running the test case %s", c), out.Flush())
				}
				if err := t.add(out, o, time.Since(start)); err != nil {
					return err
				}
			}
		}
	}
	return out.Flush()
}

func (t *caseRun) add(out *bufio.Writer, o *cases.Outcome, took time.Duration) error {
	switch {
	case o.Err != nil:
		t.stopped++
	case o.Passed():
		t.passed++
	default:
		t.differ++
	}
	t.refused += o.Refused()
	for _, w := range o.Warnings() {
		fmt.Fprintf(t.app.Stderr, "%s: warning: %s\n", o.Case, config.OneLine(w))
	}
	if err := o.Print(out); err != nil {
		return err
	}
	return t.report.Add(o, took)
}

// end says how many cases passed. The error makes the exit code.
func (t *caseRun) end() error {
	all := t.passed + t.differ + t.stopped
	parts := []string{fmt.Sprintf("%d of %d passed", t.passed, all)}
	switch {
	case t.differ == 1:
		parts = append(parts, "1 differs")
	case t.differ > 1:
		parts = append(parts, fmt.Sprintf("%d differ", t.differ))
	}
	if t.stopped > 0 {
		parts = append(parts, fmt.Sprintf("%d cannot run", t.stopped))
	}
	switch {
	case t.refused == 1:
		parts = append(parts, "1 record rejected")
	case t.refused > 1:
		parts = append(parts, fmt.Sprintf("%d records rejected", t.refused))
	}
	text := strings.Join(parts, ", ")
	switch {
	case t.stopped > 0:
		return config.Usagef("pipeline test: %s", text)
	case t.differ > 0:
		return fmt.Errorf("pipeline test: %s", text)
	}
	_, err := fmt.Fprintln(t.app.Stdout, text)
	return err
}
