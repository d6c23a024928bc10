package main

import (
	"context"
	"fmt"
	"net/http"

	"github.com/gemello/gemello/api/conditions"
	"github.com/gemello/gemello/internal/printable"
)

// givenCondition is a condition from the command line.
type givenCondition struct {
	conditions.Request
	prefix string // of its warnings, to tell several conditions apart
}

// warnAbout makes withClient print the node's warnings about a condition if the command succeeds.
func (f *adminFlags) warnAbout(prefix, kind, condition string) {
	if condition != "" {
		f.conditions = append(f.conditions, givenCondition{conditions.Request{Kind: kind, Condition: condition}, prefix})
	}
}

// checkConditions returns the warnings as lines, the first time that it is called. It ignores errors:
// an older node lacks the call, and the command's own request reports an invalid condition.
func (f *adminFlags) checkConditions(ctx context.Context, c *adminClient) (lines string) {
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
