package topiccmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/bytesize"
	"github.com/gemello/gemello/internal/topicname"
)

// topicPath returns the path of a topic in the admin API.
func topicPath(cmd *cobra.Command, topic string) (string, error) {
	if err := topicname.Check(topic); err != nil {
		return "", config.Usagef("%s: %.70q is not a valid topic name: %v; use %s", cli.CommandName(cmd), topic, err, topicname.Allowed)
	}
	return "/topics/" + topic, nil
}

func newTopicCreateCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "create TOPIC", Short: "Create a topic", Args: cobra.ExactArgs(1),
		Example: "gemello topic create readings --partitions 4 --retention 30d",
	}
	cmd.Long = "Create a topic. Pipelines and routes create the topics that they write to, so you need this command only " +
		"for your own producers, or to choose a topic's partitions and retention in advance."
	return withTopicSettings(a, cmd, http.MethodPut, "created", "number of partitions (default: 1)")
}

func newTopicSetCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set TOPIC", Short: "Change the retention, size limit, history, tie or partitions of a topic", Args: cobra.ExactArgs(1),
		Example: "gemello topic set temperature --retention forever\ngemello topic set temperature --history 365d\ngemello topic set daily --tie deviceId",
	}
	cmd.Long = "Change the retention, size limit, history, tie or partitions of a topic. Settings that you leave out keep their values. " +
		"If you shorten the retention or lower the size limit, the log deletes the records that exceed it.\n\n" +
		"With --history, the hub copies the topic's records to its history, where \"gemello sql\" finds them after the retention has passed. " +
		"--history off deletes the topic's history.\n\n" +
		"With --tie, the limited users who have the topic in --group-topics can query the rows of their own groups."
	return withTopicSettings(a, cmd, http.MethodPatch, "changed", "new number of partitions, which can only be raised")
}

// withTopicSettings completes a command that sends the settings of a topic.
func withTopicSettings(a *cli.App, cmd *cobra.Command, method, done, partitionsUsage string) *cobra.Command {
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	var s topicapi.Settings
	cmd.Flags().Int32Var(&s.Partitions, "partitions", 0, partitionsUsage)
	cmd.Flags().StringVar(&s.Retention, "retention", "", "how long to keep records: a duration such as 30d, forever, or default for the log's retention")
	cmd.Flags().StringVar(&s.Size, "size", "", "size of the topic beyond which its oldest records are deleted, such as 10GiB, or unlimited")
	cmd.Flags().StringVar(&s.History, "history", "", "how long the history keeps the records, such as 365d, or off to delete the topic's history")
	cmd.Flags().StringVar(&s.Tie, "tie", "", "the GROUP BY `column` that ties the rows to devices, such as deviceId, or to a tag, such as site=tags.site; off removes the tie")
	if method == http.MethodPut {
		cmd.Flags().BoolVar(&s.Compacted, "compacted", false, "keep the newest record of each key instead of deleting old records, for example for reference data")
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := topicPath(cmd, args[0])
		if err != nil {
			return err
		}
		switch _, err := s.Parse(); {
		case err != nil:
			return config.Usagef("%s: %v", cli.CommandName(cmd), err)
		case cmd.Flags().Changed("partitions") && s.Partitions == 0:
			return config.Usagef("%s: --partitions must be at least 1", cli.CommandName(cmd))
		case method == http.MethodPatch && s == topicapi.Settings{}:
			return config.Usagef("%s: there is nothing to change; specify --retention, --size, --history, --tie or --partitions", cli.CommandName(cmd))
		}

		var d topicapi.Detail
		call := cli.Call{Method: method, Path: path, Body: s, Into: &d}
		return f.EditAndPrint(call, func() error {
			text := retentionText(&d)
			if d.History != "" || s.History != "" {
				text += ", history " + cmp.Or(d.History, "off")
			}
			if d.Tie != "" || s.Tie != "" {
				text += ", tie " + cmp.Or(d.Tie, "off")
			}
			_, err := fmt.Fprintf(a.Stdout, "%s topic %s: partitions %d, retention %s\n", done, d.Topic, d.Partitions, text)
			printNotes(a, d.Notes)
			return err
		})
	}
	return cmd
}

func newTopicShowCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show TOPIC", Short: "Show a topic's retention, size, columns and readers", Args: cobra.ExactArgs(1),
		Example:     "gemello topic show temperature",
		Annotations: cli.ReadOnly(),
	}
	cmd.Long = "Show a topic's retention and size, its columns with their types, what writes to it, and its readers with their lag.\n\n" +
		"A column's type comes from the query that writes the topic if possible, and otherwise from the newest 200 records. " +
		"The lag is the number of records that a reader has not read yet."
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := topicPath(cmd, args[0])
		if err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var d topicapi.Detail
			if err := c.Call(ctx, http.MethodGet, path, nil, nil, nil, &d); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(d)
			}
			return printTopic(a, &d, c.Links(ctx, resource.Topic.Named(d.Topic)))
		})
	}
	return cmd
}

func printTopic(a *cli.App, d *topicapi.Detail, links [][2]string) error {
	w := cli.NewTable(a.Stdout)
	w.Printf("topic\t%s\n", d.Topic)
	w.Printf("partitions\t%s\n", strconv.Itoa(int(d.Partitions)))
	w.Printf("retention\t%s\n", retentionText(d))
	if d.History != "" {
		w.Printf("history\t%s\n", d.History)
	}
	if d.Tie != "" {
		w.Printf("tie\t%s\n", d.Tie)
	}
	size := strconv.FormatInt(d.Records, 10) + " offsets"
	if d.Bytes != nil {
		size += ", " + strconv.FormatInt(*d.Bytes, 10) + " bytes"
	}
	w.Printf("size\t%s\n", size)
	if !d.Newest.IsZero() {
		w.Printf("newest\t%s\n", d.Newest.UTC().Format(time.RFC3339))
	}
	if len(d.Writers) > 0 {
		w.Printf("written by\t%s\n", strings.Join(d.Writers, ", "))
	}
	for _, row := range links {
		w.Printf("%s\t%s\n", row[0], row[1])
	}
	if len(d.Columns) > 0 {
		w.Printf("\nCOLUMN\tTYPE\tTYPE FROM\n")
	}
	for _, c := range d.Columns {
		w.Printf("%s\t%s\t%s\n", c.Name, c.Type.String(), c.Source)
	}
	if len(d.Readers) > 0 {
		w.Printf("\nREADER\tKIND\tSTATE\tLAG\n")
	}
	for _, r := range d.Readers {
		lag := "unknown"
		if r.Lag != nil {
			lag = strconv.FormatInt(*r.Lag, 10)
		}
		w.Printf("%s\t%s\t%s\t%s\n", r.Name, r.Kind, r.State, lag)
	}
	err := w.Flush()
	printNotes(a, d.Notes)
	return err
}

func printNotes(a *cli.App, notes []string) {
	for _, note := range notes {
		cli.PrintWrapped(a.Stderr, "%s\n", config.OneLine(note))
	}
}

func retentionText(d *topicapi.Detail) string {
	text := d.Retention.Time
	switch {
	case d.Compacted:
		return "the newest record of each key"
	case d.Retention.Default:
		text += " (the log's default)"
	}
	if d.Retention.Bytes > 0 {
		text += ", at most " + bytesize.Format(d.Retention.Bytes)
	}
	return text
}

func newTopicDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete TOPIC", Short: "Delete a topic with all its records", Args: cobra.ExactArgs(1),
		Example: "gemello topic delete readings",
	}
	cmd.Long = "Delete a topic with all its records. The command refuses the hub's own topics. Without --force, it also " +
		"refuses a topic that a pipeline, route, sink or connected consumer group uses, and a topic that has a history. " +
		"The history is deleted with the topic."
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	force := cmd.Flags().Bool("force", false, "delete the topic even if it is in use or has a history")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := topicPath(cmd, args[0])
		if err != nil {
			return err
		}

		call := cli.Call{
			Method: http.MethodDelete,
			Path:   path,
			Query:  url.Values{"force": {strconv.FormatBool(*force)}},
			JSON:   map[string]any{"topic": args[0], "deleted": true},
		}
		return f.EditAndPrint(call, func() error {
			_, err := fmt.Fprintln(a.Stdout, "deleted topic", args[0])
			return err
		})
	}
	return cmd
}
