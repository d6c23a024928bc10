package main

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
)

// action says what to do with a block.
type action string

const (
	foreground action = "run"
	background action = "background"
	install    action = "install"
	save       action = "save"
	excerpt    action = "from"
	skip       action = "skip"
	warns      action = "warns"
)

// stopHub stops the page's own hub, which has its process id in the page's data directory.
const stopHub = `hub=$(sed -n 's/.*"pid": *\([0-9]*\).*/\1/p' data/run.json)
kill "$hub"
while kill -0 "$hub"; do sleep 0.1; done
`

// askForProblems prints nothing unless the page's own hub has a problem. It leaves out slowsOthers,
// which measures elapsed time, and so depends on what else the machine runs.
const askForProblems = `gemello problems --data data --json | jq -c '.problems[] | select(.code != "slowsOthers")' | sed 's/^/warning: /'
`

// step is one block of a page.
type step struct {
	line   int // where the block starts
	action action
	text   string
	file   string // for save and excerpt
	exit   int    // the expected exit code
	output string // the expected output; empty if the page shows none
	// eventually repeats the block until it succeeds with the expected output.
	eventually bool
	// quiet extends the check for warnings to the logs of the page's background steps.
	quiet bool
}

type page struct {
	path  string
	steps []step
}

// loadPage reads a page of the repository and checks its excerpts against their files.
func loadPage(repository fs.FS, path string) (page, error) {
	text, err := fs.ReadFile(repository, path)
	if err != nil {
		return page{}, err
	}
	steps, err := parse(string(text))
	if err != nil {
		return page{}, fmt.Errorf("%s:%w", path, err)
	}
	for _, s := range steps {
		if s.action != excerpt {
			continue
		}
		source, err := fs.ReadFile(repository, s.file)
		if err != nil {
			return page{}, fmt.Errorf("%s:%d: %w", path, s.line, err)
		}
		if !strings.Contains(unindent(string(source)), unindent(s.text)) {
			return page{}, fmt.Errorf("%s:%d: the block is not an excerpt of %s", path, s.line, s.file)
		}
	}
	return page{path, steps}, nil
}

// unindent removes the indentation of each line, which an excerpt need not keep.
func unindent(text string) string {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	return strings.Join(lines, "\n")
}

// parse returns the steps of a page. An error starts with its line number.
func parse(markdown string) ([]step, error) {
	var steps []step
	var marked *step // what a comment on the previous line said
	command := -1    // index of the step whose output may still follow
	lines := strings.Split(markdown, "\n")
	for i := 0; i < len(lines); i++ {
		line := strings.TrimSpace(lines[i])
		language, fenced := strings.CutPrefix(line, "```")
		if marked != nil && !fenced {
			return nil, fmt.Errorf("%d: a fenced block must follow the comment on the next line", i)
		}
		if comment, ok := strings.CutPrefix(line, "<!-- test:"); ok {
			s, err := parseComment(strings.TrimSpace(strings.TrimSuffix(comment, "-->")))
			if err != nil {
				return nil, fmt.Errorf("%d: %w", i+1, err)
			}
			s.line = i + 1
			if s.text != "" { // the comment is a step by itself
				steps, command = append(steps, s), -1
			} else {
				marked = &s
			}
			continue
		}
		if strings.HasPrefix(lines[i], "#") {
			command = -1
		}
		if !fenced {
			continue
		}

		body := lines[i+1:]
		length := slices.IndexFunc(body, func(l string) bool { return strings.TrimSpace(l) == "```" })
		if length < 0 {
			return nil, fmt.Errorf("%d: the fenced block is not closed", i+1)
		}
		indent, _, _ := strings.Cut(lines[i], "```")
		var text strings.Builder
		for _, l := range body[:length] {
			text.WriteString(strings.TrimPrefix(l, indent) + "\n")
		}
		switch {
		case marked != nil || language == "sh":
			s := step{action: foreground}
			if marked != nil {
				s = *marked
			}
			s.line, s.text = i+1, text.String()
			steps, command, marked = append(steps, s), len(steps), nil
		case language == "text" && command >= 0:
			steps[command].output, command = text.String(), -1
		}
		i += length + 1
	}
	return steps, nil
}

func parseComment(comment string) (step, error) {
	word, argument, _ := strings.Cut(comment, " ")
	switch a := action(word); {
	case a == background || a == install:
		return step{action: a}, nil
	case a == skip && argument == "":
		return step{}, errors.New("skip needs a reason")
	case a == skip:
		return step{action: a}, nil
	case (a == save || a == excerpt) && !fs.ValidPath(argument):
		return step{}, fmt.Errorf("%s needs a relative path, not %q", word, argument)
	case a == save || a == excerpt:
		return step{action: a, file: argument}, nil
	case word == "eventually":
		return step{action: foreground, eventually: true}, nil
	case word == "exit":
		code, err := strconv.Atoi(argument)
		if err != nil {
			return step{}, fmt.Errorf("exit needs a number, not %q", argument)
		}
		return step{action: foreground, exit: code}, nil
	case a == warns && argument == "":
		return step{}, errors.New("warns needs the text of the warning")
	case a == warns:
		return step{action: a, text: argument}, nil
	case word == "quiet":
		return step{action: foreground, text: askForProblems, quiet: true}, nil
	case word == "stop":
		return step{action: foreground, text: stopHub}, nil
	case word == "hub":
		ready := "…msg=ready…"
		if strings.Contains(argument, "--demo") {
			ready = "…Ctrl-C…"
		}
		return step{action: background, text: "gemello serve " + argument + "\n", output: "…\n" + ready}, nil
	}
	return step{}, fmt.Errorf("unknown test comment %q; test/docs/doc.go lists the valid ones", word)
}
