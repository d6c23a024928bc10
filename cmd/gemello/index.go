package main

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/pause"
)

func newIndexCmd(a *app) *cobra.Command {
	return commandGroup("index", "Manage the indexes that speed up device queries", newIndexListCmd(a), newIndexCreateCmd(a), newIndexDropCmd(a))
}

func (c *adminClient) indexes(ctx context.Context) ([]query.Index, error) {
	var out struct{ Indexes []query.Index }
	err := c.Call(ctx, "GET", "/indexes", nil, nil, nil, &out)
	return out.Indexes, err
}

func newIndexListCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the indexes, what requires them and their build state", Args: cobra.NoArgs,
		Example:     "gemello index list",
		Annotations: readOnly(),
	}
	f := addAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			list, err := c.indexes(ctx)
			if err != nil {
				return err
			}
			if f.json {
				return f.printJSON(list)
			}
			w := newTable(a.stdout)
			fmt.Fprintln(w, "PATH\tREQUIRED BY\tSTATE")
			for _, x := range list {
				state := "ready"
				if !x.Ready {
					state = fmt.Sprintf("building, ready in %d partitions", x.Partitions)
				}
				w.printf("%s\t%s\t%s\n", x.Path, strings.Join(x.By, ", "), state)
			}
			return w.Flush()
		})
	}
	return cmd
}

// indexPoll is how often a waiting create asks whether the index is built.
const indexPoll = 200 * time.Millisecond

func newIndexCreateCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use: "create PATH", Short: "Create an index on a twin property, such as tags.site",
		Args: cobra.ExactArgs(1),
		Example: "gemello index create tags.site\n" +
			"gemello index create properties.reported.fw.version --wait",
	}
	f := addAdminFlags(a, cmd)
	wait := cmd.Flags().Bool("wait", false, "wait until the index is built")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			var out struct{ Path string }
			if err := c.Call(ctx, "PUT", "/indexes/"+url.PathEscape(args[0]), nil, nil, nil, &out); err != nil {
				return err
			}
			ready := false
			if *wait {
				if err := c.awaitIndex(ctx, out.Path); err != nil {
					return err
				}
				ready = true
			}
			if f.json {
				return f.printJSON(map[string]any{"path": out.Path, "ready": ready})
			}
			note := "queries will use it once it is built"
			if ready {
				note = "the index is ready"
			}
			_, err := fmt.Fprintf(a.stdout, "created an index on %s; %s\n", out.Path, note)
			return err
		})
	}
	return cmd
}

// awaitIndex returns when the index is built.
func (c *adminClient) awaitIndex(ctx context.Context, path string) error {
	for {
		list, err := c.indexes(ctx)
		if err != nil {
			return err
		}
		there := false
		for _, x := range list {
			there = there || x.Path == path
			if x.Path == path && x.Ready {
				return nil
			}
		}
		if !there {
			return fmt.Errorf("the index on %s was dropped while it was being built", path)
		}
		if !pause.For(ctx, indexPoll) {
			return ctx.Err()
		}
	}
}

func newIndexDropCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use: "drop PATH", Short: "Drop an index; queries that used it scan all twins instead", Args: cobra.ExactArgs(1),
		Example: "gemello index drop tags.site",
	}
	f := addAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.deleteNamed(cmd, "/indexes/"+url.PathEscape(args[0]), args[0])
	}
	return cmd
}
