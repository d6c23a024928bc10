package topiccmd

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

func NewTopicCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("topic", "Manage, export and connect to topics", newTopicListCmd(a), newTopicShowCmd(a),
		newTopicCreateCmd(a), newTopicSetCmd(a), newTopicDeleteCmd(a), newTopicExportCmd(a), newTopicConnectCmd(a))
}

const offsetsNote = "The OFFSETS column can be higher than the number of records, because transaction markers also use offsets."

func newTopicListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List topics with their sizes and what writes to them", Args: cobra.NoArgs,
		Example:     "gemello topic list",
		Annotations: cli.ReadOnly(),
	}
	cmd.Long = "List the topics that you can read, with their sizes and what writes to them.\n\n" + offsetsNote
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		var out struct {
			Topics []api.Topic `json:"topics"`
		}
		call := cli.Call{Method: http.MethodGet, Path: "/topics", Into: &out, JSON: &out.Topics}
		return f.CallAndPrint(call, func() error {
			w := cli.NewTable(a.Stdout)
			showHistory := slices.ContainsFunc(out.Topics, func(t api.Topic) bool { return t.History != "" })
			w.Printf("TOPIC\tPARTITIONS\tOFFSETS\tBYTES\tNEWEST\t")
			if showHistory {
				w.Printf("HISTORY\t")
			}
			w.Printf("WRITTEN BY\n")
			for _, t := range out.Topics {
				size, newest := "", ""
				if t.Bytes != nil {
					size = strconv.FormatInt(*t.Bytes, 10)
				}
				if !t.Newest.IsZero() {
					newest = t.Newest.UTC().Format(time.RFC3339)
				}
				w.Printf("%s\t%s\t%s\t%s\t%s\t", t.Topic, strconv.Itoa(int(t.Partitions)), strconv.FormatInt(t.Records, 10), size, newest)
				if showHistory {
					w.Printf("%s\t", t.History)
				}
				w.Printf("%s\n", fewOf(t.Writers))
			}
			if err := w.Flush(); err != nil {
				return err
			}
			cli.PrintWrapped(a.Stderr, "%s\n", offsetsNote)
			return nil
		})
	}
	return cmd
}

// fewOf lists names for a table, in which a thousand have no room.
func fewOf(names []string) string {
	const shown = 3
	if more := len(names) - shown; more > 1 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), more)
	}
	return strings.Join(names, ", ")
}
