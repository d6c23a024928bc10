package pipelinecmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
)

func newPipelineStateCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "state NAME [KEY]", Short: "Show, load or reset the state and timers of a pipeline's actors",
		Long: "Show the state and the timers of each key of a pipeline's actors, or only those of KEY. If\n" +
			"PARTITION BY has several values, KEY is a JSON array. With --json, each line is an object with\n" +
			"actor, key, state and timers. The keys are not sorted.\n\n" +
			"With --set, each key in the file gets the state and the timers of its line. Other keys stay. The\n" +
			"file has the format of --json. The keys of a renamed actor go to the pipeline's only actor, or to\n" +
			"the actor in --actor.\n\n" +
			"With --reset, the actors forget KEY, or all keys. The next row of such a key finds an empty\n" +
			"state, and its timers do not fire. A reset cannot be undone.",
		Args: cobra.RangeArgs(1, 2),
		Example: "gemello pipeline state cycles\n" +
			"gemello pipeline state cycles washer-1 --json\n" +
			"gemello pipeline state cycles --set state.jsonl\n" +
			"gemello pipeline state cycles washer-1 --reset",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	actor := cmd.Flags().String("actor", "", "only the actor with this name (default: all actors of the pipeline)")
	reset := cmd.Flags().Bool("reset", false, "delete the state and the timers instead of showing them")
	file := cmd.Flags().String("set", "", "load state and timers from this file of JSON lines, or from standard input for -")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		q, run := url.Values{}, printActorState
		if len(args) == 2 {
			q.Set("key", args[1])
		}
		if cmd.Flags().Changed("actor") {
			q.Set("actor", *actor)
		}
		if *reset {
			delete(cmd.Annotations, cli.ReadOnlyAnnotation) // a change needs an explicit node
			run = resetActorState
		}
		if cmd.Flags().Changed("set") {
			if *reset || len(args) == 2 {
				return config.Usagef("%s: --set loads the keys of its file, so leave out KEY and --reset", cli.CommandName(cmd))
			}
			state, err := readStateFile(a, *file)
			if err != nil {
				return config.Usagef("%s: %w", cli.CommandName(cmd), err)
			}
			delete(cmd.Annotations, cli.ReadOnlyAnnotation)
			run = func(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, name string, q url.Values) error {
				return setActorState(ctx, f, c, name, q, state)
			}
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error { return run(ctx, f, c, args[0], q) })
	}
	return cmd
}

// stateTableRows is how many keys are aligned at a time, so that millions of keys need little memory.
const stateTableRows = 1000

func printActorState(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, name string, q url.Values) error {
	w, keys := cli.NewTable(f.App.Stdout), 0
	err := c.Each(ctx, client.Pages{Path: pipelinePath(name) + "/state", Member: "keys", Query: q}, func(raw json.RawMessage) error {
		if f.JSON {
			_, err := fmt.Fprintf(f.App.Stdout, "%s\n", printable.JSON(raw))
			return err
		}
		var k pipelineapi.ActorKey
		if err := json.Unmarshal(raw, &k); err != nil {
			return fmt.Errorf("cannot decode the state of an actor in the node's response: %w", err)
		}
		if keys++; keys == 1 {
			fmt.Fprintln(w, "ACTOR\tKEY\tTIMERS\tSTATE")
		}
		w.Printf("%s\t%s\t%s\t%s\n", k.Actor, actorKeyText(k.Key), timersText(k.Timers), string(k.State))
		if keys%stateTableRows == 0 {
			return w.Flush()
		}
		return nil
	})
	switch {
	case err != nil, keys > 0, f.JSON:
	case q.Has("key"):
		fmt.Fprintf(f.App.Stderr, "%s: the key %s has no state and no timers\n", name, printable.Text(q.Get("key")))
	default:
		fmt.Fprintf(f.App.Stderr, "%s: no key has state or timers\n", name)
	}
	return errors.Join(err, w.Flush())
}

// actorKeyText returns a key as the argument KEY takes it. Quotes keep the text "7" apart from the number.
func actorKeyText(key json.RawMessage) string {
	var text string
	if json.Unmarshal(key, &text) != nil || text == "" || json.Valid([]byte(text)) {
		return string(key)
	}
	return text
}

func timersText(timers map[string]time.Time) string {
	if len(timers) == 0 {
		return "-"
	}
	names := slices.Sorted(maps.Keys(timers))
	for i, name := range names {
		names[i] += " at " + timers[name].UTC().Format("2006-01-02T15:04:05.000Z")
	}
	return strings.Join(names, ", ")
}

func resetActorState(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, name string, q url.Values) error {
	var all pipelineapi.ActorReset
	for more := true; more; {
		var page pipelineapi.ActorReset
		if err := c.Call(ctx, http.MethodDelete, pipelinePath(name)+"/state", q, nil, nil, &page); err != nil {
			if all.Forgotten > 0 || client.StatusOf(err) >= http.StatusInternalServerError {
				return fmt.Errorf("the reset may have reached only some of the keys; run the command again: %w", err)
			}
			return err
		}
		all.Forgotten, more = all.Forgotten+page.Forgotten, page.Next != ""
		q.Set("after", page.Next)
	}
	if f.JSON {
		return f.PrintJSON(all)
	}
	_, err := fmt.Fprintf(f.App.Stdout, "reset %s of %s\n", keysText(all.Forgotten), name)
	return err
}

func keysText(n int) string {
	if n == 1 {
		return "1 key"
	}
	return fmt.Sprintf("%d keys", n)
}
