package pipelines

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gemello/gemello/internal/topicname"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

// CheckTopicNames refuses the inputs and outputs of a definition's queries that are not valid
// topic names after the definition's bindings. The error wraps an sql.Errors with each place.
//
// Compile does not check this: a script that is checked or tested without a hub has no
// bindings yet, and its names are not topics.
func CheckTopicNames(d *Definition, queries []*sql.Query) error {
	return RefuseTopics(d, queries, InvalidTopicName)
}

// InvalidTopicName is the TopicRule of CheckTopicNames.
func InvalidTopicName(topic string, output bool) (cause, expected string) {
	err := topicname.Check(topic)
	if err == nil {
		return "", ""
	}
	setting := "inputs"
	if output {
		setting = "outputs"
	}
	return fmt.Sprintf("is not a valid topic name: %v", err), fmt.Sprintf("%s; change the name, or map it to a topic with the setting %s", topicname.Allowed, setting)
}

// TopicRule returns why a pipeline must not read or write a topic, and what is expected instead.
// An empty cause allows the topic.
type TopicRule func(topic string, output bool) (cause, expected string)

// RefuseTopics applies a rule to the topics of a definition's queries. The error wraps an
// sql.Errors with each place where the script names a refused topic.
func RefuseTopics(d *Definition, queries []*sql.Query, rule TopicRule) error {
	type end struct {
		topic  string
		output bool
	}
	refused := map[end]bool{}
	for _, q := range queries {
		ends := []end{{q.Into, true}}
		for _, leaf := range q.Leaves() {
			ends = append(ends, end{leaf.Source, false})
		}
		for _, e := range ends {
			if cause, _ := rule(e.topic, e.output); cause != "" {
				refused[e] = true
			}
		}
	}
	if len(refused) == 0 {
		return nil
	}
	var faults sql.Errors
	for _, u := range sql.TopicUses(d.Query, sql.Options{Inputs: d.Inputs.Map(), Outputs: d.Outputs.Map()}) {
		if !refused[end{u.Topic, u.Output}] {
			continue
		}
		subject := fmt.Sprintf("the input %.80q", u.Name)
		if u.Output {
			subject = fmt.Sprintf("the output %.80q", u.Name)
		}
		if u.Bound {
			subject += fmt.Sprintf(" is mapped to %.80q, which", u.Topic)
		}
		cause, expected := rule(u.Topic, u.Output)
		faults = append(faults, &syntax.Error{Line: u.Line, Column: u.Column, Msg: subject + " " + cause, Expected: expected})
	}
	slices.SortStableFunc(faults, func(a, b *syntax.Error) int { return cmp.Or(a.Line-b.Line, a.Column-b.Column) })
	return fmt.Errorf("pipeline %q: %w", d.Name, faults)
}
