package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/datadir"
)

func NewNodeCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("node", "Remove a node from a cluster", newNodeDrainCmd(a), newNodeForgetCmd(a))
}

func newNodeForgetCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "forget NAME", Short: "Remove a permanently lost node from the cluster's list",
		Long: "Remove a permanently lost node from the cluster's list of nodes.\n\n" +
			"If a node crashes or is killed, \"gemello cluster\" shows the node as gone and the hub reports degraded " +
			"health. Health stays degraded until you restart the node or remove it with this command. You can send this command to any node of the cluster that is still " +
			"running. A forgotten node rejoins the cluster if you start it again.",
		Args:    cobra.ExactArgs(1),
		Example: "gemello node forget node-k3x7q",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		call := cli.Call{
			Method: http.MethodDelete,
			Path:   "/cluster/nodes/" + url.PathEscape(args[0]),
			JSON:   map[string]string{"forgotten": args[0]},
		}
		return f.CallAndPrint(call, func() error {
			_, err := fmt.Fprintf(a.Stdout, "removed node %s from the cluster's list\n", args[0])
			return err
		})
	}
	return cmd
}

const (
	// drainedWithin is how long a command waits for a node that drains.
	drainedWithin = time.Minute
	drainedLook   = 200 * time.Millisecond
)

func newNodeDrainCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "drain", Short: "Move a node's work to the other nodes, then stop the node",
		Long: "Move a node's devices and partitions to the other nodes of the cluster, then stop the node. Draining takes up " +
			"to 25 seconds, and the command waits until the node has stopped.",
		Args:    cobra.NoArgs,
		Example: "gemello node drain --data /var/lib/gemello",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			start := time.Now()
			if err := c.Call(ctx, "POST", "/node/drain", nil, nil, nil, nil); err != nil {
				return err
			}
			if err := awaitEnd(ctx, f, c); err != nil {
				return err
			}
			took := time.Since(start).Round(100 * time.Millisecond)
			if f.JSON {
				return f.PrintJSON(map[string]float64{"seconds": took.Seconds()})
			}
			_, err := fmt.Fprintf(a.Stdout, "the node stopped after %s\n", took)
			return err
		})
	}
	return cmd
}

// awaitEnd returns when the node's process has ended: one on this machine removes its
// run.json then, any other answers no more.
func awaitEnd(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient) error {
	ctx, cancel := context.WithTimeout(ctx, drainedWithin)
	defer cancel()
	for {
		if c.Run != nil {
			if r, err := datadir.ReadRunInfo(f.Data); err != nil || r.PID != c.Run.PID {
				return nil
			}
		} else if resp, err := c.Probe(ctx, "/livez"); err == nil {
			resp.Body.Close()
		} else if ctx.Err() == nil {
			return nil
		}
		select {
		case <-time.After(drainedLook):
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return fmt.Errorf("timed out waiting for the node to stop: the node is still running %s after it started to hand its work to the other nodes; check the node's log", drainedWithin)
			}
			return ctx.Err()
		}
	}
}
