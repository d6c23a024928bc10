package nodecmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/alarmcmd"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/features/backups/backupapi"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/hub/config"
)

func NewStatusCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:         "status",
		Short:       "Show a node's health, listeners, devices, pipelines, sinks, history, backups and problems",
		Args:        cobra.NoArgs,
		Example:     "gemello status\ngemello status --data /var/lib/gemello",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			s, err := summary(ctx, c)
			if err != nil {
				return err
			}
			if f.JSON {
				err = f.PrintJSON(s)
			} else {
				err = s.print(a.Stdout, time.Now())
			}
			if cause := s.Unknown["topics"]; err == nil && cause != "" {
				return fmt.Errorf("could not get all parts of the node's status: %s", cause)
			}
			return err
		})
	}
	return cmd
}

// pipelinesWithin bounds the wait for the states of pipelines when some partition is known not to
// answer: the states come from all partitions.
const pipelinesWithin = 500 * time.Millisecond

// summary collects what the node knows. What it does not know is named in Unknown.
func summary(ctx context.Context, c *cli.AdminClient) (*nodeSummary, error) {
	s := &nodeSummary{}
	if err := c.Call(ctx, http.MethodGet, "/status", nil, nil, nil, &s.Status); err != nil {
		return nil, err
	}
	if err := c.Call(ctx, http.MethodGet, "/health", nil, nil, nil, &s.Health); err != nil {
		return nil, err
	}
	if err := c.Call(ctx, http.MethodGet, "/problems", nil, nil, nil, &s.List); err != nil {
		s.List = problemapi.List{Problems: []problemapi.Entry{}, Dismissed: []problemapi.Entry{}, Unchecked: map[string]string{"problems": err.Error()}}
	}
	if c.Run != nil {
		s.Kafka = c.Run.Kafka
	}
	cause := cmp.Or(s.Unknown["topics"], s.Unknown["devices"])
	if cause != "" {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, pipelinesWithin)
		defer cancel()
	}
	var list struct{ Pipelines []pipelineapi.Pipeline }
	if err := c.Call(ctx, http.MethodGet, "/pipelines", nil, nil, nil, &list); client.StatusOf(err) == http.StatusForbidden {
		// The user may read the status, and so is limited to a group of devices.
		s.limited, s.Pipelines, s.Alarms = true, []pipelineapi.Pipeline{}, alarmcmd.AlarmSummary(ctx, c)
		return s, nil
	} else if err != nil {
		if cause == "" {
			return nil, err
		}
		s.Unknown["pipelines"] = cause
	}
	s.Pipelines = list.Pipelines
	// An error is ignored, because the problems of sinks are also in the health report.
	s.Sinks, _ = c.Sinks(ctx, "")
	if c.Call(ctx, http.MethodGet, "/history", nil, nil, nil, &s.History) != nil { // likewise, and a gateway has no history
		s.History = nil
	}
	if c.Call(ctx, http.MethodGet, "/backups", nil, nil, nil, &s.Backups) != nil { // likewise
		s.Backups = nil
	}
	s.Alarms = alarmcmd.AlarmSummary(ctx, c)
	return s, nil
}

// nodeSummary is what the admin interface reports about a node in several responses.
type nodeSummary struct {
	api.Status
	problemapi.List
	Pipelines []pipelineapi.Pipeline `json:"pipelines"`
	Sinks     []sinkapi.Status       `json:"sinks,omitempty"`
	History   *statusapi.Status      `json:"history,omitempty"`
	Backups   *backupapi.Status      `json:"backups,omitempty"`
	Alarms    *alarmapi.Summary      `json:"alarms,omitempty"`
	Health    nodeHealth             `json:"health"`
	Kafka     []string               `json:"kafka,omitempty"` // where Kafka clients read, if the node was found on this machine

	limited bool // the user sees only a group of devices
}

type nodeHealth struct {
	Status     api.Condition   `json:"status"`
	Components []api.Component `json:"components"`
}

func (s *nodeSummary) print(w io.Writer, now time.Time) error {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: hub %s on %s, gemello %s, up %s\n", s.headline(), s.Hub, strings.Join(s.Hostnames, ", "), s.Version, now.Sub(s.Started).Round(time.Second))
	for _, name := range slices.Sorted(maps.Keys(s.Listeners)) {
		fmt.Fprintf(&b, "  %-9s %s\n", name, s.Listeners[name])
	}
	if len(s.Kafka) > 0 {
		fmt.Fprintf(&b, "  %-9s %s\n", "kafka", strings.Join(s.Kafka, ", "))
	}
	s.printNodes(&b)
	if d := s.Devices; d != nil {
		fmt.Fprintf(&b, "devices: %d registered, %d connected, %d disabled\n", d.Total, d.Connected, d.Disabled)
	} else if cause := s.Unknown["devices"]; cause != "" {
		fmt.Fprintf(&b, "devices: unknown: %s\n", config.OneLine(cause))
	}
	s.printAlarms(&b)
	s.printPipelines(&b)
	s.printSinks(&b)
	s.printHistory(&b)
	s.printBackups(&b)
	s.printBridges(&b)
	s.printNotes(&b)

	columns := cli.TerminalWidth(w)
	_, err := io.WriteString(w, cli.Wrap(b.String(), columns, "    ")+"\n"+formatProblems(&s.List, problemView{columns: columns}))
	return err
}

// isListenerOff reports whether c is an optional listener that the node runs without.
func isListenerOff(c api.Component) bool {
	return (c.Name == "https" || c.Name == "amqps") && c.State == api.Degraded
}

// headline is the node's health in a few words. A node started without root has no HTTPS
// listener. That counts as degraded, but the word alone would suggest a failure.
func (s *nodeSummary) headline() string {
	var off []string
	for _, c := range s.Health.Components {
		if isListenerOff(c) {
			off = append(off, c.Name)
		} else if c.State != api.Available {
			return string(s.Health.Status)
		}
	}
	if len(off) == 0 {
		return string(s.Health.Status)
	}
	return "running without " + strings.Join(off, " and ")
}

func (s *nodeSummary) printNodes(b *strings.Builder) {
	running := max(len(s.Members), 1) // a node without other members lists none
	if running+len(s.Absent) < 2 {
		return
	}
	counts := map[string]int{}
	for _, m := range s.Members {
		counts[m.State]++
	}
	for _, n := range s.Absent {
		counts[n.State]++
	}
	delete(counts, "up")
	fmt.Fprintf(b, "nodes: %d", running+len(s.Absent))
	for _, state := range slices.Sorted(maps.Keys(counts)) {
		fmt.Fprintf(b, ", %d %s", counts[state], strings.Replace(state, "no log", "without the log", 1))
	}
	b.WriteString("; run \"gemello cluster\" for details\n")
	for _, c := range s.Health.Components {
		if c.Name == "leaders" && c.Cause != "" {
			fmt.Fprintf(b, "leaders: %s\n", config.OneLine(c.Cause))
		}
	}
}

func (s *nodeSummary) printPipelines(b *strings.Builder) {
	if s.limited {
		b.WriteString("you are limited to a group of devices, so the counts include only those devices\n")
		return
	}
	if cause := s.Unknown["pipelines"]; cause != "" {
		fmt.Fprintf(b, "pipelines: unknown: %s\n", config.OneLine(cause))
		return
	}
	counts := map[string]int{}
	for i := range s.Pipelines {
		counts[s.Pipelines[i].State]++
	}
	fmt.Fprintf(b, "pipelines: %d", len(s.Pipelines))
	for _, state := range []string{"running", "catching-up", "switching", "starting", "waiting", "suspended"} {
		if counts[state] > 0 {
			fmt.Fprintf(b, ", %d %s", counts[state], state)
		}
	}
	b.WriteByte('\n')
}

// printNotes prints what an available component has to say. None of that is a problem yet.
func (s *nodeSummary) printNotes(b *strings.Builder) {
	for _, c := range s.Health.Components {
		if c.State != api.Available || c.Cause == "" {
			continue
		}

		cause := config.OneLine(c.Cause)
		switch c.Name {
		case "uploads": // a cluster without shared file storage is healthy until a client tries to upload
			fmt.Fprintf(b, "uploads are off: %s\n", cause)
		case "mqtt broker", "partition count":
			fmt.Fprintf(b, "%s: %s\n", c.Name, cause)
		}
	}
}

// printAlarms counts the active alarms. They are about the fleet, and so do not affect the node's health.
func (s *nodeSummary) printAlarms(b *strings.Builder) {
	a := s.Alarms
	if a == nil {
		return
	}

	// The list of problems has the cause, unless the user may not see it or the alarms did not answer.
	isListed := slices.ContainsFunc(s.Problems, func(e problemapi.Entry) bool { return e.Subject == "alarms" })
	if a.Active+a.Flapping == 0 {
		if a.Problem != "" && !isListed {
			fmt.Fprintf(b, "alarms: %s\n", config.OneLine(a.Problem))
		}
		return
	}
	fmt.Fprintf(b, "alarms: %d active", a.Active)
	count := func(n int, what string) {
		if n > 0 {
			fmt.Fprintf(b, ", %d %s", n, what)
		}
	}
	for _, severity := range alarm.Severities() {
		count(a.BySeverity[severity], string(severity))
	}
	count(a.Unacknowledged, "unacknowledged")
	count(a.Muted, "muted")
	count(a.Flapping, "flapping")
	b.WriteString("; run gemello alarm list\n")
	if a.Problem != "" && !isListed {
		fmt.Fprintf(b, "  %s\n", config.OneLine(a.Problem))
	}
}

// printSinks prints how many sinks are in each state. The causes are printed with the node's
// other problems.
func (s *nodeSummary) printSinks(b *strings.Builder) {
	if len(s.Sinks) == 0 {
		return
	}
	counts := map[string]int{}
	for i := range s.Sinks {
		counts[s.Sinks[i].State]++
	}
	fmt.Fprintf(b, "sinks: %d", len(s.Sinks))
	for _, state := range []string{sinkapi.Running, sinkapi.Starting, sinkapi.Waiting, sinkapi.Paused, sinkapi.Retrying, sinkapi.Failed} {
		if counts[state] > 0 {
			fmt.Fprintf(b, ", %d %s", counts[state], state)
		}
	}
	b.WriteByte('\n')
}
