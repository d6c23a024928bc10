package devicecmd

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/pause"
)

func NewIndexCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("index", "Manage the indexes that speed up device queries", newIndexListCmd(a), newIndexCreateCmd(a), newIndexDropCmd(a))
}

func indexes(ctx context.Context, c *cli.AdminClient) ([]query.Index, error) {
	var out struct{ Indexes []query.Index }
	err := c.Call(ctx, "GET", "/indexes", nil, nil, nil, &out)
	return out.Indexes, err
}

func newIndexListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the indexes, what requires them and their build state", Args: cobra.NoArgs,
		Example:     "gemello index list",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			list, err := indexes(ctx, c)
			if err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(list)
			}
			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "PATH\tREQUIRED BY\tSTATE")
			for _, x := range list {
				state := "ready"
				if !x.Ready {
					state = fmt.Sprintf("building, ready in %d partitions", x.Partitions)
				}
				w.Printf("%s\t%s\t%s\n", x.Path, strings.Join(x.By, ", "), state)
			}
			return w.Flush()
		})
	}
	return cmd
}

// indexPoll is how often a waiting create asks whether the index is built.
const indexPoll = 200 * time.Millisecond

func newIndexCreateCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "create PATH", Short: "Create an index on a twin property, such as tags.site",
		Args: cobra.ExactArgs(1),
		Example: "gemello index create tags.site\n" +
			"gemello index create properties.reported.fw.version --wait",
	}
	f := cli.AddAdminFlags(a, cmd)
	wait := cmd.Flags().Bool("wait", false, "wait until the index is built")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var out struct{ Path string }
			if err := c.Call(ctx, "PUT", "/indexes/"+url.PathEscape(args[0]), nil, nil, nil, &out); err != nil {
				return err
			}
			ready := false
			if *wait {
				if err := awaitIndex(ctx, c, out.Path); err != nil {
					return err
				}
				ready = true
			}
			if f.JSON {
				return f.PrintJSON(map[string]any{"path": out.Path, "ready": ready})
			}
			note := "queries will use it once it is built"
			if ready {
				note = "the index is ready"
			}
			_, err := fmt.Fprintf(a.Stdout, "created an index on %s; %s\n", out.Path, note)
			return err
		})
	}
	return cmd
}

// awaitIndex returns when the index is built.
func awaitIndex(ctx context.Context, c *cli.AdminClient, path string) error {
	for {
		list, err := indexes(ctx, c)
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

func newIndexDropCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "drop PATH", Short: "Drop an index; queries that used it scan all twins instead", Args: cobra.ExactArgs(1),
		Example: "gemello index drop tags.site",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		return f.DeleteNamed("/indexes/"+url.PathEscape(args[0]), args[0])
	}
	return cmd
}
