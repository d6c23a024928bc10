package story

import (
	"errors"
	"fmt"
	"strings"
)

// Step is one line of a story.
type Step struct {
	Verb string
	Args []Arg
}

// Arg is an argument of a step. Neither part has a space.
type Arg struct{ Name, Value string }

func (s Step) String() string {
	line := s.Verb
	for _, a := range s.Args {
		line += " " + a.Name + "=" + a.Value
	}
	return line
}

// Story is a list of steps.
type Story []Step

func (s Story) String() string {
	var text strings.Builder
	for _, step := range s {
		text.WriteString(step.String() + "\n")
	}
	return text.String()
}

// Parse reads the text of a story. An error names the line.
func Parse(text string) (Story, error) {
	if strings.ContainsRune(text, 0) {
		return nil, errors.New("the file is not UTF-8 text; save it as UTF-8, and not as UTF-16")
	}

	var story Story
	for i, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(strings.ReplaceAll(line, "\ufeff", " ")) // without a byte order mark
		if len(words) == 0 {
			continue
		}

		step, err := parseStep(words)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		story = append(story, step)
	}
	return story, nil
}

func parseStep(words []string) (Step, error) {
	step := Step{Verb: words[0]}
	given := map[string]bool{}

	for _, word := range words[1:] {
		name, value, _ := strings.Cut(word, "=")
		switch {
		case name == "" || value == "":
			return step, fmt.Errorf("cannot read the argument %q; write NAME=VALUE without spaces", word)
		case given[name]:
			return step, fmt.Errorf("the argument %s is given twice; remove one of them", name)
		}

		given[name] = true
		step.Args = append(step.Args, Arg{name, value})
	}
	return step, nil
}
