package pipelinecmd

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/windows/remark"
)

// maxListedProblems is how many problems of a pipeline the list spells out.
const maxListedProblems = 2

// causeOf says in a few short sentences why a pipeline does not run, what it is busy with, and what is wrong with it.
func causeOf(p *pipelineapi.Pipeline) string {
	var messages []string
	for _, problem := range p.Problems {
		if !slices.Contains(problem.Details, p.Cause) {
			messages = append(messages, problem.Message)
		}
	}
	if len(p.Problems) == 0 { // some remarks belong to no problem, such as that on skipped records
		for _, text := range slices.DeleteFunc(slices.Clone(p.Remarks), isNote) {
			messages = append(messages, warning.Clause(text))
		}
	}
	if more := len(messages) - maxListedProblems; more > 0 {
		messages = append(messages[:maxListedProblems], plural.Count(more, "more problem"))
	}

	parts := slices.Concat([]string{p.Cause}, catchUpNotes(p), repairNotes(p), messages)
	return strings.Join(slices.DeleteFunc(parts, func(text string) bool { return text == "" }), "; ")
}

func isNote(text string) bool { return strings.HasPrefix(text, remark.Note) }

// remarkLines describes the problems and the other remarks of a pipeline, for the table of "pipeline show".
func remarkLines(p *pipelineapi.Pipeline) (lines [][2]string) {
	shown := map[string]bool{}
	add := func(label, text string) {
		if !shown[text] {
			shown[text] = true
			lines = append(lines, [2]string{label, config.OneLine(text)})
		}
	}

	for _, problem := range p.Problems {
		add("problem", problem.Message)
		add("  action", problem.Action)
		for _, detail := range problem.Details {
			add("  details", detail)
		}
	}

	add("cause", p.Cause)
	for _, text := range slices.Concat(catchUpNotes(p), repairNotes(p), openRepairNotes(p), p.Remarks) {
		add("note", strings.TrimPrefix(text, remark.Note))
	}
	return lines
}
