package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/hub/config"
)

// alarmsWithin limits how long a command waits for alarms that are not its main subject.
const alarmsWithin = 6 * time.Second

// alarmSummary returns the counts of alarms, or nil if there is nothing to report. An edge gateway
// and a node of an earlier release have no alarms.
func (c *adminClient) alarmSummary(ctx context.Context) *alarmapi.Summary {
	ctx, cancel := context.WithTimeout(ctx, alarmsWithin)
	defer cancel()
	s := alarmapi.Summary{BySeverity: map[alarm.Severity]int{}}
	switch err := c.Call(ctx, http.MethodGet, "/alarms/summary", nil, nil, nil, &s); {
	case hasNoAlarms(err), client.StatusOf(err) == http.StatusForbidden:
		return nil
	case err != nil && ctx.Err() != nil:
		s.Problem = "unknown: the node that runs the alarm rules did not answer in time"
	case err != nil:
		s.Problem = "unknown: " + err.Error()
	case s.Active+s.Flapping == 0 && s.Problem == "":
		return nil
	}
	return &s
}

// hasNoAlarms reports whether an error says that the node does not have the feature.
func hasNoAlarms(err error) bool {
	status := client.StatusOf(err)
	return status == http.StatusNotFound || status == http.StatusNotImplemented
}

// printAlarms counts the active alarms. They are about the fleet, and so do not affect the node's health.
func (s *nodeSummary) printAlarms(b *strings.Builder) {
	a := s.Alarms
	if a == nil {
		return
	}
	if a.Active+a.Flapping == 0 {
		fmt.Fprintf(b, "alarms: %s\n", config.OneLine(a.Problem))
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
	// Only the node that runs the rules has their problem in its health report.
	if a.Problem != "" && !slices.ContainsFunc(s.Health.Components, func(c api.Component) bool { return c.Name == "alarms" }) {
		fmt.Fprintf(b, "  %s\n", config.OneLine(a.Problem))
	}
}

// deviceAlarms returns the active alarms of a device. If the node cannot tell, it returns none and
// prints a warning, because the rest of "device show" is still useful.
func (f *adminFlags) deviceAlarms(ctx context.Context, c *adminClient, id string) []alarm.Alarm {
	ctx, cancel := context.WithTimeout(ctx, alarmsWithin)
	defer cancel()
	var page alarmapi.Page
	err := c.Call(ctx, http.MethodGet, "/alarms", url.Values{"device": {id}, "limit": {"1000"}}, nil, nil, &page)
	if err != nil && !hasNoAlarms(err) {
		fmt.Fprintf(f.app.stderr, "warning: cannot list the device's alarms: %s\n", config.OneLine(err.Error()))
	}
	return page.Alarms
}

// printDeviceAlarms prints alarms as a table below other output, or nothing if there are none.
func printDeviceAlarms(out io.Writer, alarms []alarm.Alarm) error {
	w := newTable(out)
	if len(alarms) > 0 {
		w.printf("\nALARM\tKEY\tSEVERITY\tSTATE\tSINCE\tVALUES\n")
	}
	for i := range alarms {
		printAlarmRow(w, &alarms[i])
	}
	return w.Flush()
}
