package sqlcases

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
)

func TestCases(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, file string) {
		r := newRig(t)
		var failures []error // are reported at the end, because datadriven would stop at the first
		defer func() {
			for _, err := range failures {
				t.Error(err)
			}
		}()
		datadriven.RunTest(t, file, func(t *testing.T, d *datadriven.TestData) string {
			text, err := r.command(d)
			if err != nil {
				failures = append(failures, fmt.Errorf("%s: %w", d.Pos, err))
			}
			return text
		})
	})
}

// command runs one command of a file, and returns the text that belongs below its dashes.
func (r *rig) command(d *datadriven.TestData) (string, error) {
	lines := strings.Split(d.Input, "\n")
	switch {
	case d.Cmd == "input" && len(d.CmdArgs) == 1:
		return "", r.setInput(d.CmdArgs[0].Key, lines)
	case d.Cmd == "twins":
		return "", r.setTwins(lines)
	case d.Cmd == "query":
		shown, err := judge(r.run(d.Input), d.CmdArgs)
		return strings.Join(shown, "\n"), err
	case d.Cmd == "select":
		return r.selectEach(lines, d.CmdArgs)
	}
	return "", errors.New("unknown command; write input SOURCE, twins, query or select")
}

var onlyValue = regexp.MustCompile(`^(\w+: )?\{"v":(.*)\}$`)

func (r *rig) selectEach(expressions []string, args []datadriven.CmdArg) (text string, failed error) {
	for _, x := range expressions {
		shown, err := judge(r.run("SELECT ("+x+") AS v FROM devices"), args)
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", x, err))
		}
		for i := range shown {
			shown[i] = onlyValue.ReplaceAllString(shown[i], "$1$2")
		}
		text += x + " => " + strings.Join(shown, "\n  ") + "\n"
	}
	return text, failed
}

// result is what one path has made of a query.
type result struct {
	path     string
	rows     []string // JSON objects
	warnings []string
	err      string
	refused  bool // the error is about the text of the query
}

// lines returns the result as a case shows it.
func (r result) lines() []string {
	if r.err != "" {
		return []string{"error: " + r.err}
	}
	lines := slices.Clone(r.rows)
	if len(lines) == 0 {
		lines = append(lines, "no rows")
	}
	for _, w := range r.warnings {
		lines = append(lines, "warning: "+w)
	}
	return lines
}

var memberName = regexp.MustCompile(`[{,]"[^"]*":`)

func agree(a, b result) bool {
	if a.err != "" || b.err != "" {
		return a.err == b.err
	}
	normalize := func(rows []string) []string {
		rows = slices.Clone(rows)
		if a.path == "port" || b.path == "port" {
			for i := range rows {
				rows[i] = memberName.ReplaceAllStringFunc(rows[i], strings.ToLower)
			}
		}
		if a.path == "pipeline" || b.path == "pipeline" {
			slices.Sort(rows)
		}
		return rows
	}
	return slices.Equal(normalize(a.rows), normalize(b.rows)) && (len(a.warnings) > 0) == (len(b.warnings) > 0)
}

// judge compares the results of all paths, given the exceptions that a case lists. It returns the lines that the
// case must show, and an error for each path that does not do what the case says.
func judge(results []result, args []datadriven.CmdArg) (shown []string, failed error) {
	exceptions := map[string]string{} // by path
	for _, arg := range args {
		if (arg.Key != "refused" && arg.Key != "differs") || len(arg.Vals) == 0 {
			return nil, fmt.Errorf("unknown argument %s; write refused=PATH or differs=PATH", arg.Key)
		}
		for _, path := range arg.Vals {
			if !slices.ContainsFunc(results, func(r result) bool { return r.path == path }) {
				return nil, fmt.Errorf("unknown path %s; write past, pipeline or port", path)
			}
			exceptions[path] = arg.Key
		}
	}
	first := slices.IndexFunc(results, func(r result) bool { return exceptions[r.path] == "" })
	if first < 0 {
		return nil, errors.New("all paths are exceptions; remove the path whose result the case shows")
	}
	shown = results[first].lines()
	for _, r := range results {
		declared, actual := exceptions[r.path], "differs"
		if agree(results[first], r) {
			actual = ""
		} else if r.refused {
			actual = "refused"
		}
		switch {
		case actual == "" && declared != "":
			failed = errors.Join(failed, fmt.Errorf("%s agrees with %s; remove %s=%[1]s", r.path, results[first].path, declared))
		case actual != declared:
			failed = errors.Join(failed, fmt.Errorf("%s gives %s; if that is right, write %s=%[1]s", r.path, r.lines(), actual))
		case actual == "differs":
			for _, line := range r.lines() {
				shown = append(shown, r.path+": "+line)
			}
		}
	}
	return shown, failed
}
