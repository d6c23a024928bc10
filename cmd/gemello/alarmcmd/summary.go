package alarmcmd

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/hub/config"
)

// alarmsWithin limits how long a command waits for alarms that are not its main subject.
const alarmsWithin = 6 * time.Second

// AlarmSummary returns the counts of alarms, or nil if there is nothing to report. An edge gateway
// has no alarms.
func AlarmSummary(ctx context.Context, c *cli.AdminClient) *alarmapi.Summary {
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
	case s.Active+s.Flapping+len(s.Blind) == 0 && s.Problem == "":
		return nil
	}
	return &s
}

// hasNoAlarms reports whether an error says that the node does not have the feature.
func hasNoAlarms(err error) bool {
	status := client.StatusOf(err)
	return status == http.StatusNotFound || status == http.StatusNotImplemented
}

// DeviceAlarms returns the active alarms of a device. If the node cannot tell, it returns none and
// prints a warning, because the rest of "device show" is still useful.
func DeviceAlarms(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, id string) []alarm.Alarm {
	ctx, cancel := context.WithTimeout(ctx, alarmsWithin)
	defer cancel()
	var page alarmapi.Page
	err := c.Call(ctx, http.MethodGet, "/alarms", url.Values{"device": {id}, "limit": {"1000"}}, nil, nil, &page)
	if err != nil && !hasNoAlarms(err) {
		cli.PrintWrapped(f.App.Stderr, "warning: cannot list the device's alarms: %s\n", config.OneLine(err.Error()))
	}
	return page.Alarms
}

// PrintDeviceAlarms prints alarms as a table below other output, or nothing if there are none.
func PrintDeviceAlarms(out io.Writer, alarms []alarm.Alarm) error {
	w := cli.NewTable(out)
	if len(alarms) > 0 {
		w.Printf("\nALARM\tKEY\tSEVERITY\tSTATE\tSINCE\tVALUES\n")
	}
	for i := range alarms {
		printAlarmRow(w, &alarms[i])
	}
	return w.Flush()
}
