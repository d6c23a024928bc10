package fleetcmd_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestConfigurationCommands(t *testing.T) {
	path := "/api/v1/configurations"
	cmdtest.RunCases(t, []cmdtest.Case{
		{Name: "create from flags", Args: `configuration|create|cfg1|--target|tags.site='a'|--priority|10|--desired|{"rate":5}|--metric|slow=SELECT deviceId FROM devices WHERE a = 1|--label|owner=ops`,
			Stdout: "created configuration cfg1; to see how many devices it applies to, run: gemello configuration show --data ",
			Call:   `PUT ` + path + `/cfg1 {"content":{"deviceContent":{"properties.desired":{"rate":5}}},"labels":{"owner":"ops"},"metrics":{"queries":{"slow":"SELECT deviceId FROM devices WHERE a = 1"}},"priority":10,"targetCondition":"tags.site='a'"}`},
		{Name: "create for modules", Args: `configuration|create|m|--target|FROM devices.modules WHERE moduleId = 'm'|--module-desired|{}`, Stdout: "created configuration m;",
			Call: `PUT ` + path + `/m {"content":{"moduleContent":{"properties.desired":{}}},"targetCondition":"FROM devices.modules WHERE moduleId = 'm'"}`},
		{Name: "create from standard input", Args: `configuration|create|m|-f|-|--priority|7|--json`, Stdin: `{"targetCondition":"*","priority":1}`,
			Stdout: `"targetCondition": "tags.site='a'"`, Call: `PUT ` + path + `/m {"priority":7,"targetCondition":"*"}`},
		{Name: "whole content", Args: `configuration|create|m|--content|-`, Stdin: `{"modulesContent":{"a":{}}}`, Stdout: "created", Call: `PUT ` + path + `/m {"content":{"modulesContent":{"a":{}}}}`},
		{Name: "content that is no JSON", Args: `configuration|create|m|--desired|{`, Code: cli.ExitUsage, Stderr: "--desired"},
		{Name: "file that is not there", Args: `configuration|create|m|-f|/none`, Code: cli.ExitUsage, Stderr: "--file"},
		{Name: "file that holds no object", Args: `configuration|create|m|-f|-`, Stdin: `[]`, Code: cli.ExitUsage, Stderr: "must contain a JSON object"},
		{Name: "metric without a query", Args: `configuration|create|m|--metric|slow`, Code: cli.ExitUsage, Stderr: "NAME=VALUE"},
		{Name: "no id", Args: `configuration|create`, Code: cli.ExitUsage, Stderr: "accepts 1 arg"},
		{Name: "update keeps what no flag says", Args: `configuration|update|cfg1|--priority|20`, Stdout: "updated configuration cfg1",
			Call: `PUT ` + path + `/cfg1 ` + strings.Replace(sorted(cmdtest.FakeConfiguration), `"priority":10`, `"priority":20`, 1)},
		{Name: "update of what is not there", Args: `configuration|update|none|--priority|20`, Code: cli.ExitFailed, Stderr: "NotThere"},
		{Name: "list", Args: `configuration|list`, Stdout: "cfg1           10        3         2        tags.site='a'\n", Call: "GET " + path},
		{Name: "list as JSON", Args: `configuration|list|--json`, Stdout: `"id": "cfg1"`},
		{Name: "show", Args: `configuration|show|cfg1`, Stdout: "metric slow    1  SELECT deviceId FROM devices\n"},
		{Name: "show as JSON", Args: `configuration|show|cfg1|--json`, Stdout: `"targetedCount": 3`},
		{Name: "show of what is not there", Args: `configuration|show|none`, Code: cli.ExitFailed, Stderr: "NotThere"},
		{Name: "delete", Args: `configuration|delete|cfg1`, Stdout: "deleted cfg1\n", Call: "DELETE " + path + "/cfg1"},
		{Name: "delete of what is not there", Args: `configuration|delete|none`, Code: cli.ExitFailed, Stderr: "NotThere"},
		{Name: "test", Args: `configuration|test|--target|*`, Stdout: "are valid", Call: `POST ` + path + `/testQueries {"customMetricQueries":{},"targetCondition":"*"}`},
		{Name: "test of what is wrong", Args: `configuration|test|--target|bad`, Code: cli.ExitFailed, Stderr: "target: 1:4: odd; metric m: 1:1: odder"},
		{Name: "test of what is wrong as JSON", Args: `configuration|test|--target|bad|--json`, Code: cli.ExitFailed, Stdout: `"targetConditionError": "1:4: odd"`, Stderr: "odder"},
	})
}

func TestUpdateOfAConfigurationDependsOnWhatWasRead(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	if code, _, stderr := f.Run(t, "", "configuration", "update", "cfg1", "--priority", "20"); code != cli.ExitDone {
		t.Fatal(stderr)
	}
	i := slices.IndexFunc(f.Calls, func(c string) bool { return strings.HasPrefix(c, "PUT ") })
	if i < 0 || f.Headers[i].Get("If-Match") != `"MQ=="` {
		t.Errorf("calls %q, If-Match of the last %q", f.Calls, f.Headers[len(f.Headers)-1].Get("If-Match"))
	}
}

// sorted writes an object with its members in order.
func sorted(text string) string {
	m := map[string]any{}
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		panic(err)
	}
	b, err := json.Marshal(m)
	if err != nil {
		panic(err)
	}
	return string(b)
}
