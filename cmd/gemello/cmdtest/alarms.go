package cmdtest

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
)

// AlarmNode is a node whose alarms a test checks with commands.
type AlarmNode struct {
	*Node
	T *testing.T
}

func StartAlarmNode(t *testing.T, data string, args ...string) AlarmNode {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	return AlarmNode{StartNode(t, data, args...), t}
}

// Want runs a command line without quotes, and checks that its output matches the pattern.
func (n AlarmNode) Want(line, pattern string) {
	n.T.Helper()
	if out := n.Must(n.T, strings.Fields(line)...); !regexp.MustCompile(pattern).MatchString(out) {
		n.T.Errorf("%s printed\n%s\nwant %s", line, out, pattern)
	}
}

func (n AlarmNode) Alarms(flags ...string) (list []alarm.Alarm) {
	n.T.Helper()
	for line := range strings.Lines(n.Must(n.T, append([]string{"alarm", "list", "--json"}, flags...)...)) {
		var a alarm.Alarm
		if err := json.Unmarshal([]byte(line), &a); err != nil {
			n.T.Fatal(err)
		}
		list = append(list, a)
	}
	return list
}

func (n AlarmNode) Report(id string, temperature int) {
	n.T.Helper()
	n.Request(n.T, []string{"--device", id}, "POST", "/devices/"+id+"/messages/events", fmt.Sprintf(`{"temperature":%d}`, temperature))
}
