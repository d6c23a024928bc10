package nodecmd

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/shellword"
)

func NewClusterCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:         "cluster",
		Short:       "Show the nodes of the cluster and the partitions they own",
		Args:        cobra.NoArgs,
		Example:     "gemello cluster\ngemello cluster --json",
		Annotations: cli.ReadOnly(),
	}
	cmd.Long = "Show the nodes of the cluster and the partitions they own.\n\n" +
		"The first table lists the nodes. The COPIES column is the number of partitions for which the node keeps a standby copy. " +
		"The LINKS column is the number of other nodes that the node can reach.\n\n" +
		"The second table lists the partitions. The LAG column counts the log records that have not yet been applied to the state of the partition's devices. The PIPELINES column counts the log records that the partition's pipelines " +
		"have not processed yet. NEXT OWNER is the node that takes over the partition if its owner fails. The FROM column shows where the next owner would load the partition's state from. " +
		"The RECORDS column shows how many log records the next owner would replay. The SECONDS column estimates how long the failover would take."
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		var s api.ClusterStatus
		call := cli.Call{Method: http.MethodGet, Path: "/cluster", Into: &s, JSON: &s}
		return f.CallAndPrint(call, func() error {
			return printCluster(a.Stdout, &s, f.OnSameNode(shellword.Gemello("node", "forget")))
		})
	}
	return cmd
}

// printCluster prints the tables of a cluster. forget is the command that forgets a node, without the node's name.
func printCluster(out io.Writer, s *api.ClusterStatus, forget shellword.Command) error {
	nodes := map[string]string{} // by process
	w := cli.NewTable(out)
	fmt.Fprintln(w, "NODE\tPROCESS\tADDRESS\tZONE\tWEIGHT\tPARTITIONS\tCOPIES\tLINKS\tCONNECTIONS\tSTATE")
	for i := range s.Members {
		m := &s.Members[i]
		nodes[m.Process] = m.Node
		w.Printf("%s\t%s\t%s\t%s\t%d\t%d\t", m.Node, strings.TrimPrefix(m.Process, m.Node+"-"), dash(m.Address), dash(m.Zone), m.Weight, len(m.Partitions))
		if m.NoAnswer != "" {
			w.Printf("?\t?\t?\t%s\n", memberState(m))
			continue
		}
		w.Printf("%d\t%d of %d\t%d\t%s\n", len(m.Copies), m.Links, len(s.Members)+len(s.Absent)-1, m.Connections, memberState(m))
	}
	for _, n := range s.Absent {
		nodes[n.Process] = n.Node
		w.Printf("%s\t%s\t%s\t-\t-\t%d\t-\t-\t-\t%s since %s\n", n.Node, strings.TrimPrefix(n.Process, n.Node+"-"), dash(n.Address),
			ownedBy(s, n.Process), n.State, n.Since.UTC().Format(time.RFC3339))
	}
	if err := w.Flush(); err != nil {
		return err
	}
	// Its columns have nothing to do with those above.
	w = cli.NewTable(out)
	fmt.Fprintln(w, "\nPARTITION\tOWNER\tSTATE\tLAG\tPIPELINES\tCOPIES\tNEXT OWNER\tFROM\tRECORDS\tSECONDS\tMOVE")
	for i := range s.Partitions {
		p := &s.Partitions[i]
		var copies []string
		for _, c := range p.Copies {
			name := nodes[c.Process]
			if !c.Warm {
				name += " (syncing)"
			}
			copies = append(copies, name)
		}
		w.Printf("%d\t%s\t%s\t%d\t%d\t%s\t", p.Partition, dash(cmp.Or(nodes[p.Owner], p.Owner)), p.State, p.Lag.Devices, p.Lag.Pipelines, dash(strings.Join(copies, ", ")))
		if t := p.TakeOver; t != nil {
			from := t.From
			if from == "store" {
				from += fmt.Sprintf(" (%s old)", time.Duration(t.StoreAge)*time.Second)
			}
			w.Printf("%s\t%s\t%d\t%.1f\t%s\n", nodes[t.Process], from, t.Records, t.Seconds, moveText(p.Move, nodes))
		} else {
			w.Printf("?\t?\t?\t?\t%s\n", moveText(p.Move, nodes))
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}
	_, err := io.WriteString(out, clusterNotes(s, forget))
	return err
}

func ownedBy(s *api.ClusterStatus, process string) (partitions int) {
	for i := range s.Partitions {
		if s.Partitions[i].Owner == process {
			partitions++
		}
	}
	return partitions
}

// clusterNotes says what the reader of the tables has to know or do.
func clusterNotes(s *api.ClusterStatus, forget shellword.Command) string {
	if slices.ContainsFunc(s.Members, func(m api.ClusterMember) bool { return m.Asked && m.NoLog }) {
		return "\nThe node you queried cannot reach the log, so the partition owners shown may be out of date.\n"
	}
	notes := ""
	for _, n := range s.Absent {
		if n.State == api.NodeGone {
			notes += fmt.Sprintf("\n%s is gone. Restart that node or, if it is permanently lost, run: %s\n", printable.Text(n.Node), forget.Operands(n.Node))
		}
	}
	return notes
}

func memberState(m *api.ClusterMember) string {
	var states []string
	for _, s := range []struct {
		holds bool
		text  string
	}{{m.NoAnswer != "", m.NoAnswer}, {m.NoLog, "no log"}, {m.Aside, "stepped aside"}, {m.Leaving, "leaving"}} {
		if s.holds {
			states = append(states, s.text)
		}
	}
	state := cmp.Or(strings.Join(states, ", "), "up")
	if m.Full {
		state += ", disk full"
	}
	if m.Asked {
		state += ", queried"
	}
	return state
}

func moveText(m *api.ClusterMove, nodes map[string]string) string {
	switch {
	case m == nil:
		return "-"
	case m.UnderWay:
		return "moving to " + nodes[m.To]
	case m.WaitsForCopy:
		return fmt.Sprintf("to %s once its standby copy is ready", nodes[m.To])
	}
	return fmt.Sprintf("to %s in %.0f s", nodes[m.To], m.Seconds)
}

// dash stands for what is empty in a table.
func dash(text string) string {
	if text == "" {
		return "-"
	}
	return text
}
