package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/gemello/gemello/api/conditions"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/fields"
)

// givenCondition is a condition from the command line.
type givenCondition struct {
	conditions.Request
	prefix string // of its warnings, to tell several conditions apart
}

// WarnAbout makes WithClient print the node's warnings about a condition if the command succeeds.
func (f *AdminFlags) WarnAbout(prefix, kind, condition string) {
	if condition != "" {
		f.conditions = append(f.conditions, givenCondition{conditions.Request{Kind: kind, Condition: condition}, prefix})
	}
}

// CheckConditions returns the warnings as lines, the first time that it is called. It ignores errors,
// because the command's own request reports an invalid condition.
func (f *AdminFlags) CheckConditions(ctx context.Context, c *AdminClient) (lines string) {
	for _, given := range f.conditions {
		var found conditions.Response
		if c.Call(ctx, http.MethodPost, "/conditions/check", nil, nil, given.Request, &found) != nil {
			break
		}
		for _, w := range found.Warnings {
			lines += fmt.Sprintf("warning: %s\n", printable.Text(given.prefix+w))
		}
	}
	f.conditions = nil
	return lines
}

// WarnAboutFilter prints a warning for each field of a --where condition that the recent records of a
// topic lack. It ignores errors, because the command's own request reports a topic that cannot be read.
func (f *AdminFlags) WarnAboutFilter(ctx context.Context, c *AdminClient, topic, condition string) {
	if condition == "" {
		return
	}
	if strings.HasSuffix(topic, "."+eventlog.TopicDeviceLog) {
		topic = sql.DevicesSource // a condition selects only the telemetry in the device log
	}

	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()

	paths, records := recentFields(ctx, c, topic)
	warnings := fields.UnknownInFilter(condition, topic, records, paths)
	if len(warnings) > 0 && strings.HasSuffix(topic, "."+eventlog.TopicEvents) {
		// A message reaches this topic shortly after it is acknowledged, so a new field may be on its way.
		coming, _ := recentFields(ctx, c, sql.DevicesSource)
		warnings = fields.UnknownInFilter(condition, topic, records, append(paths, coming...))
	}

	for _, w := range warnings {
		fmt.Fprintf(f.App.Stderr, "warning: %s\n", printable.Text(w))
	}
}

// recentFields returns the paths of the fields in the recent records of a source, and the number of those
// records. It returns no records if it cannot list all fields.
func recentFields(ctx context.Context, c *AdminClient, source string) (paths [][]string, records int) {
	var recent pipelineapi.SourceFields
	if c.Call(ctx, http.MethodGet, "/topics/"+url.PathEscape(source)+"/fields", nil, nil, nil, &recent) != nil || recent.Truncated {
		return nil, 0
	}

	for _, field := range recent.Fields {
		paths = append(paths, field.Path)
	}
	return paths, recent.Records
}
