package topiccmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/pubsub/pubsubapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/printable"
)

const (
	// mqttPreview is how many bytes of each payload a table shows.
	mqttPreview = 120
	// mqttPollInterval is how often --follow asks for new messages.
	mqttPollInterval = 200 * time.Millisecond
)

// mqttViewer prints topics and messages for "mqtt topics".
type mqttViewer struct {
	*cli.AdminFlags
	filter   string
	retained bool
	whole    bool // payloads are not cut
	limit    int  // 0 is no limit
	printed  int
	width    int // of the longest topic so far, which keeps the columns in place while following
}

func newMQTTTopicsCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "topics [FILTER]", Short: "List MQTT topics with their last messages, or follow them", Args: cobra.MaximumNArgs(1),
		Long: "List the topics that have a retained or a recent message, with the last message of each. FILTER is an MQTT topic filter. " +
			"You see only the topics that you may subscribe to. " +
			"Messages from gemello command send and gemello method invoke go only to their device, so they do not appear here.\n\n" +
			"With --follow, the command then prints each new message until you press Ctrl+C. " +
			"With --json, it prints one JSON object per line for each topic or message, with the whole payload.",
		Example:     "gemello mqtt topics\ngemello mqtt topics 'tele/+/LWT' --retained\ngemello mqtt topics 'stat/plug-1/#' --follow",
		Annotations: cli.ReadOnly(),
	}
	v := &mqttViewer{AdminFlags: cli.AddAdminFlags(a, cmd)}
	follow := cmd.Flags().BoolP("follow", "f", false, "keep printing new messages")
	cmd.Flags().BoolVar(&v.retained, "retained", false, "show only retained messages")
	cmd.Flags().BoolVar(&v.whole, "full", false, fmt.Sprintf("show whole payloads instead of the first %d bytes", mqttPreview))
	cmd.Flags().IntVar(&v.limit, "limit", 0, "stop after this many topics and messages (default: no limit)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if v.limit < 0 {
			return config.Usagef("invalid value \"%d\" for --limit; use a positive number, or 0 for no limit", v.limit)
		}
		if len(args) == 1 {
			v.filter = args[0]
			if err := mqtttopic.CheckFilter(v.filter); err != nil {
				return config.Usagef("mqtt topics: %v", err)
			}
		}
		return v.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			position, err := v.list(ctx, c)
			switch {
			case err != nil:
				return err
			case *follow:
				if err := v.follow(ctx, c, position); ctx.Err() == nil {
					return err
				}
			case v.printed == 0 && !v.JSON:
				cli.PrintWrapped(a.Stderr, "there is no retained or recent message that matches; add --follow to wait for one\n")
				if v.filter != "" && !strings.ContainsAny(v.filter, "+#") {
					cli.PrintWrapped(a.Stderr, "note: this filter matches only one topic; use + for any one level and # for all further levels, as in 'stat/#'\n")
				}
			}
			return nil
		})
	}
	return cmd
}

func (v *mqttViewer) query() url.Values {
	q := url.Values{"filter": {v.filter}}
	if !v.JSON && !v.whole {
		q.Set("payloadBytes", strconv.Itoa(mqttPreview))
	}
	return q
}

func (v *mqttViewer) done() bool { return v.limit > 0 && v.printed >= v.limit }

// list prints the topics, and returns the position of the first message that the list may lack.
func (v *mqttViewer) list(ctx context.Context, c *cli.AdminClient) (position int64, err error) {
	out := cli.NewBuffer(v.App.Stdout)
	w := cli.NewTable(out)
	defer func() { err = errors.Join(err, w.Flush(), out.Flush()) }()
	q := v.query()
	q.Set("retained", strconv.FormatBool(v.retained))
	q.Set("limit", strconv.Itoa(pubsubapi.MaxMessages))
	for {
		var page pubsubapi.Topics
		if err := c.Call(ctx, http.MethodGet, "/mqtt/topics", q, nil, nil, &page); err != nil {
			return 0, err
		}
		if !q.Has("after") {
			position = page.Position
		}
		for i := 0; i < len(page.Topics) && !v.done(); i++ {
			t := &page.Topics[i]
			if v.printed == 0 && !v.JSON {
				w.Printf("TIME\tTOPIC\tRETAINED\tPAYLOAD\n")
			}
			v.print(out, w, t, &t.Message, t.Retained)
		}
		if q.Set("after", page.Next); page.Next == "" || v.done() {
			return position, nil
		}
	}
}

// follow prints the messages from a position on, until the limit is reached or ctx ends.
func (v *mqttViewer) follow(ctx context.Context, c *cli.AdminClient, position int64) error {
	out := cli.NewBuffer(v.App.Stdout)
	w := cli.NewTable(out)
	q := v.query()
	for !v.done() {
		q.Set("position", strconv.FormatInt(position, 10))
		var page pubsubapi.Messages
		if err := c.Call(ctx, http.MethodGet, "/mqtt/messages", q, nil, nil, &page); err != nil {
			return err
		}
		if page.Skipped {
			fmt.Fprintln(v.App.Stderr, "warning: some messages were skipped, because they arrive faster than this command prints them")
		}
		for i := 0; i < len(page.Messages) && !v.done(); i++ {
			if m := &page.Messages[i]; m.Retain || !v.retained {
				v.print(out, w, m, m, m.Retain)
			}
		}
		if err := errors.Join(w.Flush(), out.Flush()); err != nil {
			return err
		}
		if position = page.Position; page.More || v.done() {
			continue
		}
		if !pause.For(ctx, mqttPollInterval) {
			return ctx.Err()
		}
	}
	return nil
}

// print writes object to out as JSON, or m as a row of the table.
func (v *mqttViewer) print(out cli.Buffer, w cli.Table, object any, m *pubsubapi.Message, retained bool) {
	if v.printed++; v.JSON {
		fmt.Fprintf(out, "%s\n", printable.JSON(rest.Marshal(object)))
		return
	}
	payload, flag := m.Body, "no"
	switch {
	case m.Size == 0:
		payload = "(empty)"
	case len(m.BodyBase64) > 0:
		payload = fmt.Sprintf("(binary) %x", m.BodyBase64)
	}
	if m.Truncated {
		payload += fmt.Sprintf("... (%d bytes)", m.Size)
	}
	if retained {
		flag = "yes"
	}
	v.width = max(v.width, utf8.RuneCountInString(m.Topic))
	w.Printf("%s\t%-*s\t%-8s\t%s\n", m.Time.Format(time.RFC3339), v.width, m.Topic, flag, payload)
}
