package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub"
)

func newNodeCmd(a *app) *cobra.Command {
	return commandGroup("node", "Take a node out of service", newNodeDrainCmd(a), newNodeForgetCmd(a))
}

func newNodeForgetCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use: "forget NAME", Short: "Stop reporting a node that is gone for good",
		Long: "Stop reporting a node that is gone for good. A node that ends without being drained or stopped cleanly is " +
			"shown as gone by gemello cluster, and the hub counts as degraded, until the node starts again or is forgotten. " +
			"Run this against any running node. A forgotten node joins the hub again when it is started.",
		Args: cobra.ExactArgs(1),
	}
	f := addAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			if err := c.Call(ctx, http.MethodDelete, "/cluster/nodes/"+url.PathEscape(args[0]), nil, nil, nil, nil); err != nil {
				return err
			}
			if f.json {
				return f.printJSON(map[string]string{"forgotten": args[0]})
			}
			_, err := fmt.Fprintf(a.stdout, "forgot node %s\n", args[0])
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

func newNodeDrainCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use: "drain", Short: "Hand a node's devices and partitions over to the others, and end it",
		Long: "Hand a node's devices and partitions over to the other nodes of the hub, and end its process. This takes up to " +
			"25 seconds, and the command returns when it is done.",
		Args: cobra.NoArgs,
	}
	f := addAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			start := time.Now()
			if err := c.Call(ctx, "POST", "/node/drain", nil, nil, nil, nil); err != nil {
				return err
			}
			if err := f.awaitEnd(ctx, c); err != nil {
				return err
			}
			took := time.Since(start).Round(100 * time.Millisecond)
			if f.json {
				return f.printJSON(map[string]float64{"seconds": took.Seconds()})
			}
			_, err := fmt.Fprintf(a.stdout, "the node has ended after %s\n", took)
			return err
		})
	}
	return cmd
}

// awaitEnd returns when the node's process has ended: one on this machine removes its
// run.json then, any other answers no more.
func (f *adminFlags) awaitEnd(ctx context.Context, c *adminClient) error {
	ctx, cancel := context.WithTimeout(ctx, drainedWithin)
	defer cancel()
	for {
		if c.run != nil {
			if r, err := hub.ReadRunInfo(f.data); err != nil || r.PID != c.run.PID {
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
				return fmt.Errorf("the node still runs %s after it was told to drain; its log says why", drainedWithin)
			}
			return ctx.Err()
		}
	}
}

// untilDrained ends the context at the first interrupt or termination signal. While the node
// drains after that, a second one has it stop at once; any other signal ends the process.
func (s *server) untilDrained(ctx context.Context) (context.Context, context.CancelFunc) {
	if s.parent {
		return s.parent.interruptible(ctx, s.app)
	}
	ctx, cancel := context.WithCancel(ctx)
	over, stop := context.WithCancel(context.WithoutCancel(ctx))
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		defer signal.Stop(signals)
		select {
		case <-signals:
		case <-over.Done():
			return
		}
		drains := s.drain.HasOthers()
		cancel()
		if !drains {
			return
		}
		select {
		case <-signals:
			s.drain.Hurry()
		case <-over.Done():
		}
	}()
	return ctx, func() {
		stop()
		cancel()
	}
}
