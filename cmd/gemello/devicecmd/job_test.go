package devicecmd_test

import (
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestJobCommands(t *testing.T) {
	path := "/api/v1/jobs"
	cmdtest.RunCases(t, []cmdtest.Case{
		{Name: "twin job", Args: `job|create-twin|j1|--desired|{"a":1}|--where|tags.b = 1|--rate|9|--halt-above|5|--max-time|1m`, Stdout: "created job j1",
			Call: `PUT ` + path + `/j1 {"haltAboveFailedPercent":5,"maxDevicesPerSecond":9,"maxExecutionTimeInSeconds":60,"queryCondition":"tags.b = 1","type":"scheduleUpdateTwin","updateTwin":{"properties":{"desired":{"a":1}}}}`},
		{Name: "method job", Args: `job|create-method|j1|reboot|--payload|-|--start|2999-01-01T00:00:00Z|--json`, Stdin: "5", Stdout: `"jobId": "j1"`,
			Call: `PUT ` + path + `/j1 {"cloudToDeviceMethod":{"methodName":"reboot","payload":5,"responseTimeoutInSeconds":30},"haltAboveFailedPercent":0,"maxDevicesPerSecond":0,"maxExecutionTimeInSeconds":3600,"queryCondition":"*","startTime":"2999-01-01T00:00:00Z","type":"scheduleDeviceMethod"}`},
		{Name: "message job", Args: `job|create-message|j1|--body|hi|--property|a=1|--expiry|1500ms|--rate|9`, Stdout: "created job j1",
			Call: `PUT ` + path + `/j1 {"cloudToDeviceMessage":{"body":"hi","ttlInSeconds":2,"properties":{"a":"1"}},"haltAboveFailedPercent":0,"maxDevicesPerSecond":9,"maxExecutionTimeInSeconds":3600,"queryCondition":"*","type":"scheduleCloudToDeviceMessage"}`},
		{Name: "message job without a message", Args: `job|create-message|j1`, Code: cli.ExitUsage, Stderr: "use --body"},
		{Name: "payload that is no JSON", Args: `job|create-method|j1|reboot|--payload|{`, Code: cli.ExitUsage, Stderr: "--payload"},
		{Name: "show", Args: `job|show|j1`, Stdout: "devices    3 total: 2 succeeded, 1 failed, 0 running, 0 pending\n"},
		{Name: "show of what is not there", Args: `job|show|none`, Code: cli.ExitFailed, Stderr: "NotThere"},
		{Name: "list", Args: `job|list|--status|completed`, Stdout: "j1   scheduleUpdateTwin  completed", Call: "GET " + path + "?jobStatus=completed"},
		{Name: "cancel", Args: `job|cancel|j1`, Stdout: "completed", Call: "POST " + path + "/j1/cancel"},
		{Name: "no name of a method", Args: `job|create-method|j1`, Code: cli.ExitUsage, Stderr: "accepts 2 arg"},
	})
}
