package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/nodelist"
	"github.com/gemello/gemello/internal/shellword"
)

const ReadOnlyAnnotation = "read-only"

// ReadOnly returns the annotations of a command that changes nothing in the hub. Such a command may
// use a node that the user did not name. Every other command needs an explicit node: a change must
// not reach a hub just because that hub happens to be the only one running.
func ReadOnly() map[string]string { return map[string]string{ReadOnlyAnnotation: "yes"} }

// CommandName returns the command's path without the program's name.
func CommandName(cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ")
}

// IsReadOnly reports whether a command has the annotations of [ReadOnly].
func IsReadOnly(cmd *cobra.Command) bool { return cmd.Annotations[ReadOnlyAnnotation] != "" }

// FindNode returns the run.json of the node that a command without --admin talks to:
// the node in --data, GEMELLO_DATA or ./data, or else, for a read-only command, the
// user's only running node. It keeps that choice in f.Data, so a command that
// reconnects stays with its node.
func (f *AdminFlags) FindNode() (*datadir.RunInfo, error) {
	run, err := datadir.ReadRunInfo(f.Data)
	if err == nil || f.NamesData() {
		return run, err
	}
	nodes := f.App.runningNodes()
	if len(nodes) == 0 {
		return nil, err
	}
	var why string
	switch _, statErr := os.Lstat(f.Data); {
	case !errors.Is(statErr, fs.ErrNotExist):
		why = fmt.Sprintf("cannot find a running node in the default data directory %s", f.Data)
	case !IsReadOnly(f.Cmd):
		why = fmt.Sprintf("%q changes the hub, so you must select the node", CommandName(f.Cmd))
	case !isOneChoice(nodes):
		why = fmt.Sprintf("%d nodes are running, so you must select one", len(nodes))
	default:
		f.Data, f.found = nodes[0].Data, true
		what := "the only running node"
		if len(nodes) > 1 {
			what = "a node of the running demo"
		}
		if !f.quiet {
			fmt.Fprintf(f.App.Stderr, "gemello: using %s (--data %s)\n", what, shellword.Quote(f.Data))
		}
		return datadir.ReadRunInfo(f.Data)
	}
	return nil, config.Usagef("%s; add %s", why, dataFlags(nodes))
}

// NamesData reports whether f.Data is a deliberate choice and not just the default.
func (f *AdminFlags) NamesData() bool {
	if f.Cmd == nil || f.found || f.Cmd.Flags().Changed("data") {
		return true
	}
	_, set := f.App.LookupEnv(DataVariable)
	return set
}

// runningNodes returns the listed nodes whose data directory still leads to them.
func (a *App) runningNodes() []nodelist.Node {
	return slices.DeleteFunc(nodelist.List(nodelist.Dir(a.LookupEnv)), func(n nodelist.Node) bool {
		run, err := datadir.ReadRunInfo(n.Data)
		return err != nil || run.PID != n.PID
	})
}

// isOneChoice reports whether nodes is a single node or the nodes of a single demo.
// Other nodes are never merged, even if they form a cluster: commands such as status
// and refusals describe one node.
func isOneChoice(nodes []nodelist.Node) bool {
	return !slices.ContainsFunc(nodes[1:], func(n nodelist.Node) bool { return n.Demo == "" || n.Demo != nodes[0].Demo })
}

// dataFlags lists the flags that select each of the nodes.
func dataFlags(nodes []nodelist.Node) string {
	const shown = 10
	var flags []string
	for _, n := range nodes[:min(len(nodes), shown)] {
		flags = append(flags, fmt.Sprintf("--data %s (hub %s, process %d)", shellword.Quote(n.Data), n.Hub, n.PID))
	}
	text := strings.Join(flags, " or ")
	if more := len(nodes) - shown; more > 0 {
		text += fmt.Sprintf(" (%d more nodes are not shown)", more)
	}
	return text
}
