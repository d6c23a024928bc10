package nodecmd_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/internal/freeport"
)

func listProblems(t *testing.T, n *cmdtest.Node, flags ...string) (list problemapi.List) {
	t.Helper()
	if err := json.Unmarshal([]byte(n.Must(t, append([]string{"problems", "--json"}, flags...)...)), &list); err != nil {
		t.Fatal(err)
	}
	return list
}

// awaitProblems waits until the list is complete, and has exactly these messages and dismissals.
func awaitProblems(t *testing.T, n *cmdtest.Node, dismissed int, messages ...string) {
	t.Helper()
	cmdtest.Poll(t, "the problems "+strings.Join(messages, " "), func() bool {
		list := listProblems(t, n)
		same := slices.EqualFunc(list.Problems, messages, func(e problemapi.Entry, m string) bool { return e.Message == m })
		return same && len(list.Dismissed) == dismissed && len(list.Unchecked) == 0
	})
}

func TestADismissedProblemReturnsWhenItGetsWorseOrComesBack(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartAlarmNode(t, t.TempDir())
	probe := configtest.File(t, "probe.yaml", "name: probe\ndevices: \"deviceId != ''\"\nfields:\n  temperature: {type: number, min: -40, max: 80}\ndrivers: [{}]\n")
	n.Must(t, "type", "apply", "-f", probe)
	for _, id := range []string{"f1", "f2"} {
		n.Must(t, "device", "create", id)
		n.Report(id, -20)
	}
	awaitProblems(t, n.Node, 0)
	n.Want("status", `\nno problems\n$`)

	const one, both = "The newest readings of device f1 are unfit.", "The newest readings of 2 devices are unfit."
	n.Report("f1", -127)
	awaitProblems(t, n.Node, 0, one)
	if status, list := n.Must(t, "status"), n.Must(t, "problems"); !strings.HasSuffix(status, "\n"+list) {
		t.Errorf("status prints\n%s\nbut problems prints\n%s", status, list)
	}
	n.Want("problems --details", `code: unfitReadings\n +f1: temperature since `)

	// A limited user sees only the problems of the group, and only an operator of the whole hub dismisses one.
	_, caretaker := n.CreateUser(t, "caretaker", "--role", "operator", "--devices", "deviceId = 'f2'")
	secret, viewer := n.CreateUser(t, "viewer", "--role", "viewer")
	if list := listProblems(t, n.Node, "--token-file", caretaker); len(list.Problems)+len(list.Unchecked) > 0 {
		t.Errorf("the caretaker of f2 sees %+v", list)
	}
	id := listProblems(t, n.Node, "--token-file", viewer).Problems[0].ID
	for _, file := range []string{caretaker, viewer} {
		n.Prints(t, cli.ExitFailed, "permission denied", "problems", "dismiss", id, "--token-file", file)
	}

	n.Must(t, "problems", "dismiss", id)
	awaitProblems(t, n.Node, 1)
	n.Want("problems --all", `^no problems, and 1 dismissed\n(?s:.*)dismissed by admin at `)
	n.Want("audit", `dismiss.*problems/unfitReadings/devices`)
	if status, metrics := n.Get(t, secret, "/metrics"); status != http.StatusOK || !strings.Contains(metrics, `gemello_problems{severity="minor"} 1`) {
		t.Errorf("the metrics (%d) do not count the dismissed problem", status)
	}

	n.Report("f2", -127)
	awaitProblems(t, n.Node, 0, both)
	n.Must(t, "problems", "dismiss", "unfitReadings")
	n.Must(t, "problems", "restore", id)
	awaitProblems(t, n.Node, 0, both)

	n.Must(t, "problems", "dismiss", id)
	n.Report("f1", -20)
	n.Report("f2", -20)
	awaitProblems(t, n.Node, 0)
	n.Prints(t, cli.ExitFailed, "may have ended", "problems", "dismiss", id)
	n.Report("f1", -127)
	awaitProblems(t, n.Node, 0, one)
}

func TestEachNodeListsTheProblemsAndDismissalsOfTheWholeHub(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	seed, _ := cmdtest.StartSharedLog(t)
	key := configtest.File(t, "hub.key", strings.Repeat("k", 32))

	var programs []*cmdtest.Program
	var nodes []*cmdtest.Node
	for range 3 {
		address, err := freeport.Loopback()
		if err != nil {
			t.Fatal(err)
		}
		p := cmdtest.Shell{}.StartProgram(t, t.TempDir(), "serve", "--kafka", seed, "--secrets.key_file", key, "--log.partitions", "2", "--cluster.listen", address,
			"--listeners.mqtts=", "--listeners.amqps=", "--listeners.https=", "--listeners.mqtt", "127.0.0.1:0", "--listeners.admin", "127.0.0.1:0")
		programs, nodes = append(programs, p), append(nodes, &cmdtest.Node{Data: p.Data, Info: cmdtest.AwaitNode(t, p.Data)})
	}
	for _, n := range nodes {
		n.AwaitStatus(t, "^available(?s:.*)nodes: 3")
	}
	awaitProblems(t, nodes[0], 0)

	programs[2].Kill()
	for _, n := range nodes[:2] {
		awaitProblems(t, n, 0, "The node went down without being drained.")
	}

	nodes[0].Must(t, "problems", "dismiss", "nodeUnavailable")
	awaitProblems(t, nodes[1], 1)
	nodes[1].AwaitStatus(t, "^degraded")
}
