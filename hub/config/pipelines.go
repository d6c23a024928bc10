package config

import (
	"cmp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
)

// ValidatePipelines checks all but the queries, which a node compiles.
func (c *Config) ValidatePipelines() error {
	i, wrong := pipeline.ValidateAll(c.Pipelines)
	if wrong == nil {
		return nil
	}
	item := "pipelines[" + strconv.Itoa(i) + "]"
	e := PipelineError(wrong)
	e.Key = item + "." + e.Key
	e.Origin = cmp.Or(c.Origin[e.Key], c.Origin[item]) // the key may not be there at all
	return e
}

// PipelineError is a wrong setting of a pipeline as one of the configuration.
func PipelineError(e *pipeline.Error) *Error {
	return &Error{Key: e.Key, Value: e.Value, Allowed: e.Allowed}
}

// validateQueries compiles the queries as far as that goes without their
// topics.
func (c *Config) validateQueries() error {
	for i := range c.Pipelines {
		queries, err := pipelines.Compile(&c.Pipelines[i], true)
		if err == nil {
			err = cmp.Or(pipelines.CheckTopicNames(&c.Pipelines[i], queries), pipelines.CheckRepair(&c.Pipelines[i], queries, nil))
		}
		if err != nil {
			key := "pipelines[" + strconv.Itoa(i) + "].query"
			origin := c.Origin[key]
			if origin != "" {
				origin += ": "
			}
			return Usagef("%s%s: %v", origin, key, err)
		}
	}
	return nil
}

// ExpandQueryFile turns "query_file: NAME" into "query: TEXT". It returns other pairs unchanged.
func ExpandQueryFile(file string, key, value *yaml.Node, read func(name string) (string, error)) (_, _ *yaml.Node, _ error) {
	if key.Value != "query_file" {
		return key, value, nil
	}
	text, err := read(value.Value)
	if err != nil {
		return key, value, Usagef("%s:%d: query_file: %v", file, key.Line, err)
	}
	return &yaml.Node{Value: "query", Line: key.Line}, &yaml.Node{Kind: yaml.ScalarNode, Value: strings.TrimRight(text, " \t\r\n"), Line: value.Line}, nil
}

func readQuery(file string) (string, error) {
	text, err := textfile.Text(file, textfile.SQLComments)
	return strings.ReplaceAll(string(text), "\r\n", "\n"), err
}
