package devicecmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/conditions"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/shellword"
)

func NewJobCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("job", "Send a twin update, a direct method call or a message to many devices",
		newJobCreateTwinCmd(a), newJobCreateMethodCmd(a), newJobCreateMessageCmd(a), newJobShowCmd(a), newJobListCmd(a), newJobCancelCmd(a), newJobRowsCmd(a))
}

// jobFlags are what all kinds of jobs have.
type jobFlags struct {
	condition, start string
	limit            time.Duration
	rate, halt       int
}

func addJobFlags(cmd *cobra.Command) *jobFlags {
	f := &jobFlags{}
	fs := cmd.Flags()
	fs.StringVar(&f.condition, "where", "*", "condition that selects the devices, such as \"tags.site = 'a'\"; use * for all devices, or FROM devices.modules WHERE … for modules")
	fs.StringVar(&f.start, "start", "", "when to start the job, such as 2026-01-02T03:04:05Z (default: now)")
	fs.DurationVar(&f.limit, "max-time", time.Hour, "how long the job may run after it starts")
	fs.IntVar(&f.rate, "rate", 0, "maximum number of devices per second on which the job starts its operation (default: no limit)")
	fs.IntVar(&f.halt, "halt-above", 0, "stop the job if more than this percentage of the finished devices have failed (default: never stop)")
	return f
}

func (f *jobFlags) document(kind string) map[string]any {
	doc := map[string]any{
		"type": kind, "queryCondition": f.condition, "maxExecutionTimeInSeconds": int(f.limit / time.Second),
		"maxDevicesPerSecond": f.rate, "haltAboveFailedPercent": f.halt,
	}
	if f.start != "" {
		doc["startTime"] = f.start
	}
	return doc
}

func newJobCreateTwinCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create-twin ID [JSON | @FILE | -]",
		Short: "Create a job that applies a JSON patch to many twins",
		Args:  cobra.RangeArgs(1, 2),
		Example: "gemello job create-twin site-a '{\"tags\":{\"ring\":1}}' \\\n" +
			"  --where \"tags.site = 'a'\"\n" +
			"gemello job create-twin faster --desired '{\"rate\":5}' \\\n" +
			"  --rate 100 --halt-above 10",
	}
	f, j := cli.AddAdminFlags(a, cmd), addJobFlags(cmd)
	f.AddPositionFlags(cmd)
	desired := cmd.Flags().String("desired", "", "JSON patch for the desired properties")
	tags := cmd.Flags().String("tags", "", "JSON patch for the tags")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		patch, err := twinPatch(a, "job create-twin", args[1:], *desired, *tags)
		if err != nil {
			return err
		}
		doc := j.document("scheduleUpdateTwin")
		doc["updateTwin"] = patch
		return createJob(f, cmd, args[0], doc)
	}
	return cmd
}

const jobTopicHelp = "In an MQTT topic, the job replaces {{deviceId}} with the ID of each device."

func newJobCreateMethodCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create-method ID [NAME]",
		Short: "Create a job that invokes a direct method on many devices",
		Example: "gemello job create-method reboot-a reboot --payload '{\"delay\":5}' \\\n" +
			"  --where \"tags.site = 'a'\" --max-time 12h",
	}
	cmd.Long = "Create a job that invokes a direct method on many devices. The job waits for offline devices to connect, until --max-time has passed. " +
		"With --topic and --response-topic instead of NAME, the job publishes the payload on an MQTT topic. " + jobTopicHelp
	f, j := cli.AddAdminFlags(a, cmd), addJobFlags(cmd)
	f.AddPositionFlags(cmd)
	m := addMethodFlags(cmd)
	timeout := cmd.Flags().Duration("timeout", 30*time.Second, "how long to wait for each device's response, from 5s to 5m")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		request, err := m.request(a, cmd, args)
		if err != nil {
			return err
		}
		doc := j.document("scheduleDeviceMethod")
		doc["cloudToDeviceMethod"] = struct {
			methodRequest
			Response int `json:"responseTimeoutInSeconds"`
		}{request, int(*timeout / time.Second)}
		return createJob(f, cmd, args[0], doc)
	}
	return cmd
}

func newJobCreateMessageCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create-message ID",
		Short: "Create a job that sends a cloud-to-device message to many devices",
		Args:  cobra.ExactArgs(1),
		Example: "gemello job create-message notice --body 'maintenance at noon' \\\n" +
			"  --where \"tags.site = 'a'\" --rate 100 --expiry 24h",
	}
	cmd.Long = "Create a job that queues one cloud-to-device message for each selected device, exactly once. " +
		"An offline device receives the message if it connects before the message expires. " +
		"A device whose queue is full counts as failed. The message ID defaults to the job ID. " + jobTopicHelp
	f, j, m := cli.AddAdminFlags(a, cmd), addJobFlags(cmd), addMessageFlags(cmd)
	f.AddPositionFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		in, err := m.message("job create-message")
		if err != nil {
			return err
		}
		if !cmd.Flags().Changed("body") && m.file == "" && len(m.properties) == 0 && m.topic == "" {
			return config.Usagef("job create-message: the message is missing; use --body, --file or --property")
		}
		in.TTL = int64((m.expiry + time.Second - 1) / time.Second)
		doc := j.document("scheduleCloudToDeviceMessage")
		doc["cloudToDeviceMessage"] = in
		return createJob(f, cmd, args[0], doc)
	}
	return cmd
}

func createJob(f *cli.AdminFlags, cmd *cobra.Command, id string, doc map[string]any) error {
	f.WarnAbout("", conditions.Target, cmd.Flag("where").Value.String())

	call := cli.Call{Method: http.MethodPut, Path: jobPath(id), Body: doc}
	return f.CallAndPrint(call, func() error {
		_, err := fmt.Fprintf(f.App.Stdout, "created job %s; to see its progress, run: %s\n", id, f.OnSameNode(shellword.Gemello("job", "show")).Operands(id))
		return err
	})
}

func jobPath(id string) string { return "/jobs/" + url.PathEscape(id) }

// jobSummary is what is shown of a job without --json.
type jobSummary struct {
	JobID          string `json:"jobId"`
	Type           string `json:"type"`
	Status         string `json:"status"`
	QueryCondition string `json:"queryCondition"`
	Group          string `json:"group"`
	CreatedTime    string `json:"createdTime"`
	StartTime      string `json:"startTime"`
	EndTime        string `json:"endTime"`
	FailureReason  string `json:"failureReason"`
	Counts         struct {
		Device    int64 `json:"deviceCount"`
		Failed    int64 `json:"failedCount"`
		Succeeded int64 `json:"succeededCount"`
		Running   int64 `json:"runningCount"`
		Pending   int64 `json:"pendingCount"`
		Cancelled int64 `json:"cancelledCount"`
	} `json:"deviceJobStatistics"`
}

func (j *jobSummary) devices() string {
	s := fmt.Sprintf("%d total: %d succeeded, %d failed, %d running, %d pending", j.Counts.Device, j.Counts.Succeeded, j.Counts.Failed, j.Counts.Running, j.Counts.Pending)
	if j.Counts.Cancelled > 0 {
		s += fmt.Sprintf(", %d cancelled", j.Counts.Cancelled)
	}
	return s
}

func newJobShowCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show ID", Short: "Show a job and its progress", Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteIDs("/jobs", "jobId"),
		Example:     "gemello job show site-a",
		Annotations: cli.ReadOnly(),
	}
	return printJob(a, cmd, "GET", "")
}

func newJobCancelCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "cancel ID", Short: "Cancel a job; devices it has not reached stay unchanged", Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteIDs("/jobs", "jobId"),
		Example: "gemello job cancel site-a",
	}
	return printJob(a, cmd, "POST", "/cancel")
}

func printJob(a *cli.App, cmd *cobra.Command, method, suffix string) *cobra.Command {
	f := cli.AddAdminFlags(a, cmd)
	f.AddPositionFlags(cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var j jobSummary
		call := cli.Call{Method: method, Path: jobPath(args[0]) + suffix, Into: &j, Subject: "job " + args[0]}
		return f.CallAndPrint(call, func() error {
			return cli.PrintPairs(a.Stdout, [][2]string{
				{"job", j.JobID}, {"type", j.Type}, {"status", j.Status}, {"condition", j.QueryCondition}, {"group", j.Group},
				{"created", j.CreatedTime}, {"start", j.StartTime}, {"end", j.EndTime}, {"failure", j.FailureReason}, {"devices", j.devices()},
			})
		})
	}
	return cmd
}

func newJobListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List jobs", Args: cobra.NoArgs,
		Example:     "gemello job list --status running",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddPositionFlags(cmd)
	kind := cmd.Flags().String("type", "", "list only jobs of this type: scheduleUpdateTwin, scheduleDeviceMethod or scheduleCloudToDeviceMessage")
	status := cmd.Flags().String("status", "", "list only jobs with this status: queued, scheduled, running, completed, failed or cancelled")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			q := url.Values{}
			for name, v := range map[string]string{"jobType": *kind, "jobStatus": *status} {
				if v != "" {
					q.Set(name, v)
				}
			}
			all := []json.RawMessage{}
			for {
				page, next, err := jobs(ctx, c, q)
				if err != nil {
					return err
				}
				all = append(all, page...)
				if next == "" {
					break
				}
				q.Set("continuationToken", next)
			}
			if f.JSON {
				return f.PrintJSON(all)
			}
			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "JOB\tTYPE\tSTATUS\tCREATED\tDEVICES")
			for _, raw := range all {
				var j jobSummary
				if err := json.Unmarshal(raw, &j); err != nil {
					return fmt.Errorf("cannot decode a job in the list: %w", err)
				}
				w.Printf("%s\t%s\t%s\t%s\t%s\n", j.JobID, j.Type, j.Status, j.CreatedTime, j.devices())
			}
			return w.Flush()
		})
	}
	return cmd
}

// jobs returns a page of jobs and how to ask for the next one.
func jobs(ctx context.Context, c *cli.AdminClient, q url.Values) (page []json.RawMessage, next string, err error) {
	ctx, cancel := context.WithTimeout(ctx, client.Timeout)
	defer cancel()
	resp, err := c.Request(ctx, http.MethodGet, "/jobs", q, nil, nil)
	if err != nil {
		return nil, "", err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(io.LimitReader(resp.Body, client.MaxResponseBytes))
	if err != nil {
		return nil, "", fmt.Errorf("cannot read the list of jobs: %w", err)
	}
	if err := json.Unmarshal(b, &page); err != nil {
		return nil, "", fmt.Errorf("cannot decode the list of jobs: %w", err)
	}
	return page, resp.Header.Get("x-ms-continuation"), nil
}

func newJobRowsCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rows ID", Short: "Print a job's result for each device as JSON lines",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteIDs("/jobs", "jobId"),
		Example:     "gemello job rows site-a --status failed",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddPositionFlags(cmd)
	status := cmd.Flags().String("status", "", "print only devices with this status: scheduled, running, completed, failed or cancelled")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		text := "SELECT * FROM devices.jobs WHERE devices.jobs.jobId = " + queryString(args[0])
		if *status != "" {
			text += " AND devices.jobs.status = " + queryString(*status)
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			return f.PrintRows(func(visit func(json.RawMessage) error) error {
				return runQuery(ctx, c, text, 1000, http.Header{}, nil, visit)
			})
		})
	}
	return cmd
}

// queryString writes a string constant of the query language.
func queryString(s string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(s) + "'"
}
