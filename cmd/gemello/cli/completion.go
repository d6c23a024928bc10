package cli

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

const (
	// completeWithin bounds what a shell waits for while somebody types.
	completeWithin = 2 * time.Second
	maxCompletions = 100
)

// Listing is where a node lists names: objects at a path, or in a member of its answer.
type Listing struct {
	Path, List, Name string
	Paged            bool // after=NAME skips those up to it
}

var (
	ListedDevices    = Listing{Path: "/devices", List: "devices", Name: "deviceId", Paged: true}
	ListedPipelines  = Listing{Path: "/pipelines", List: "pipelines", Name: "name"}
	ListedResults    = Listing{Path: "/pipelines", List: "pipelines", Name: "into"}
	ListedTopics     = Listing{Path: "/status", List: "topics", Name: "topic"}
	ListedSinks      = Listing{Path: "/sinks", List: "sinks", Name: "name"}
	ListedDashboards = Listing{Path: "/dashboards", List: "dashboards", Name: "name"}
	ListedTypes      = Listing{Path: "/types", List: "types", Name: "name"}
	ListedPolicies   = Listing{Path: "/policies", List: "policies", Name: "name"}
)

// CompleteIDs completes a command's one argument with ids that a node lists, in
// a member of each object at a path.
func (a *App) CompleteIDs(path, member string) cobra.CompletionFunc {
	return a.Complete(Listing{Path: path, Name: member})
}

// Complete completes a command's one argument with names that a node lists. A shell
// that can't reach the node gets none, and no error.
func (a *App) Complete(from ...Listing) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		f := &AdminFlags{App: a, Cmd: cmd, quiet: true}
		for name, into := range map[string]*string{"admin": &f.Admin, "token-file": &f.TokenFile, "data": &f.Data, "ca": &f.CA} {
			*into, _ = cmd.Flags().GetString(name) // declared by AddAdminFlags
		}
		var all []string
		for _, l := range from {
			names, err := f.names(cmd.Context(), l, begun)
			if err != nil {
				return nil, cobra.ShellCompDirectiveError
			}
			all = append(all, names...)
		}
		return all, cobra.ShellCompDirectiveNoFileComp
	}
}

func (f *AdminFlags) names(ctx context.Context, l Listing, begun string) ([]string, error) {
	c, err := f.Client()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, completeWithin)
	defer cancel()
	q := url.Values{}
	if l.Paged && begun != "" {
		// What begins with these letters comes after them; the name itself needs no help.
		q.Set("after", begun)
		q.Set("limit", strconv.Itoa(maxCompletions))
	}
	var answer json.RawMessage
	if err := c.Call(ctx, http.MethodGet, l.Path, q, nil, nil, &answer); err != nil {
		return nil, err
	}
	if l.List != "" {
		var members map[string]json.RawMessage
		if err := json.Unmarshal(answer, &members); err != nil {
			return nil, err
		}
		answer = members[l.List]
	}
	var all []map[string]json.RawMessage
	if err := json.Unmarshal(answer, &all); err != nil {
		return nil, err
	}
	var names []string
	for _, one := range all {
		var name string
		var several []string
		if json.Unmarshal(one[l.Name], &name) == nil {
			several = []string{name}
		} else if json.Unmarshal(one[l.Name], &several) != nil {
			continue
		}
		for _, n := range several {
			if strings.HasPrefix(n, begun) && len(names) < maxCompletions {
				names = append(names, n)
			}
		}
	}
	return names, nil
}
