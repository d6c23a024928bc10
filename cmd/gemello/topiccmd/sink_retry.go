package topiccmd

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sinks/definition"
)

// retryStall is how long "sink retry" waits for a sink that is not running.
const retryStall = 30 * time.Second

func newSinkRetryCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "retry NAME", Short: "Deliver a sink's dead letters again", Args: cobra.ExactArgs(1),
		Long: "Read the records of a sink's dead letters from its topic again, and deliver them with the sink's usual guarantee. " +
			"A record that is rejected again stays a dead letter. Actions and MQTT sinks cannot be retried.\n\n" +
			"The command waits for the result. If you interrupt the command, the retry continues, and gemello sink show reports it.",
		Example: "gemello sink retry warehouse",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := sinkPath(cmd, args[0])
		if err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			s, err := retrySink(ctx, f, c, path)
			if err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(s)
			}
			_, err = fmt.Fprintf(a.Stdout, "retried %s: %s\n", s.Name, config.OneLine(describeRetry(s.Retry)))
			return err
		})
	}
	return cmd
}

// retrySink starts a retry, and returns the sink's status when the retry has finished.
func retrySink(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, path string) (s sinkapi.Status, err error) {
	err = c.Call(ctx, http.MethodPost, path+"/retry", nil, nil, nil, &s)
	for running := time.Now(); err == nil && s.Retry.Running() != ""; {
		if s.Cause == "" && !s.Paused {
			running = time.Now()
		} else if time.Since(running) > retryStall {
			return s, fmt.Errorf("the retry of the dead letters has not finished, because sink '%s' is in the state '%s'; the retry continues when the sink works again; see %s",
				s.Name, s.State, f.OnSameNode(shellword.Gemello("sink", "show").Operands(s.Name)))
		}
		if !pause.For(ctx, 300*time.Millisecond) {
			return s, ctx.Err()
		}
		s = sinkapi.Status{}
		err = c.Call(ctx, http.MethodGet, path, nil, nil, nil, &s)
	}
	if err == nil && s.Retry == nil {
		err = fmt.Errorf("sink '%s' was restarted or replaced, which ended the retry of its dead letters; run gemello sink retry again", s.Name)
	}
	return s, err
}

// describeRetry returns the progress or the result of a retry, or "" for nil.
func describeRetry(r *definition.Retry) string {
	if r == nil {
		return ""
	}
	text := fmt.Sprintf("%d delivered, %d skipped, %d expired, %d rejected again", r.Delivered, r.Skipped, r.Expired, r.Rejected)
	if r.Finished.IsZero() {
		return "in progress, " + text
	}
	if r.Cause != "" {
		text += " (" + r.Cause + ")"
	}
	return text
}
