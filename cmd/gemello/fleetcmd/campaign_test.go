package fleetcmd_test

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/updates/campaignapi"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestCampaignMistakesAreFoundWithoutANode(t *testing.T) {
	const create = "campaign create c --update fw:2 --where * "
	for args, want := range map[string]string{
		"campaign create c --update fw:2":                 "--where",
		"campaign create c --where *":                     "--update",
		"campaign create c --where * --update fw":         "NAME:VERSION",
		"campaign create c --update fw:2 --where tags.a=": "--where",
		create + "--stages 10,5":                          "--stages",
		create + "--stages 10%,10%":                       "--stages",
		create + "--stages 100%,5 --dry-run":              "--stages",
		create + "--halt-above 101":                       "--halt-above",
		create + "--wait soon":                            "--wait",
		create + "--install-time 0":                       "--install-time",
		create + "--offer-time -1h":                       "--offer-time",
		create + "--rate -1":                              "--rate",
		"campaign resume c --halt-above -1":               "--halt-above",
		"simulate --fail-silently":                        "--fail-updates",
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append(strings.Fields(args), "--data", t.TempDir())...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
	}
}

// campaignRig is a node with an image and a fleet of simulated devices.
type campaignRig struct {
	*cmdtest.Node
	t     *testing.T
	where string // selects the fleet
}

const campaignFleet = 30

// withFleet runs simulated devices until the test ends.
func withFleet(t *testing.T, n *cmdtest.Node, prefix string, flags ...string) campaignRig {
	n.Simulate(t, append([]string{"--devices", strconv.Itoa(campaignFleet), "--rate", "0.1", "--prefix", prefix}, flags...)...)
	r := campaignRig{n, t, "STARTSWITH(deviceId, '" + prefix + "')"}
	hubtest.Eventually(t, "the devices connect", func() bool { return r.count("connectionState = 'Connected'") == campaignFleet })
	return r
}

// decode runs a command with --json.
func (r campaignRig) decode(into any, args ...string) {
	r.t.Helper()
	if err := json.Unmarshal([]byte(r.Must(r.t, append(args, "--json")...)), into); err != nil {
		r.t.Fatalf("%v: %v", args, err)
	}
}

// count returns the number of the fleet's devices that match a condition.
func (r campaignRig) count(condition string) int64 {
	var plan campaignapi.Plan
	r.decode(&plan, "campaign", "create", "c", "--dry-run", "--where", r.where+" AND "+condition)
	return plan.Devices
}

func (r campaignRig) await(id, what string, holds func(*campaignapi.Campaign) bool) (c campaignapi.Campaign) {
	r.t.Helper()
	hubtest.Eventually(r.t, what, func() bool {
		c = campaignapi.Campaign{}
		r.decode(&c, "campaign", "show", id)
		return holds(&c)
	})
	return c
}

// haltInTheFirstStage creates a campaign, and checks that it halts before the second stage.
func (r campaignRig) haltInTheFirstStage(id string, flags ...string) {
	t := r.t
	r.Must(t, append([]string{"campaign", "create", id, "--update", "fw:2", "--where", r.where, "--stages", "20,80%,100%", "--wait", "0"}, flags...)...)
	c := r.await(id, "the campaign halts", func(c *campaignapi.Campaign) bool {
		return c.Status == "halted" && c.Counts.Offered+c.Counts.Installing == 0
	})
	if first := c.Stages[0].Counts; c.Stage != 1 || first.Failed == 0 || c.Counts.Failed+c.Counts.Succeeded != first.Failed+first.Succeeded || len(c.Failures) != 1 {
		t.Errorf("the halted campaign is %+v", c)
	}
	// An offer and its withdrawal both change the version, which begins at 1.
	if n := r.count("properties.desired.$version > 1"); n < 1 || n > 20 {
		t.Errorf("%d devices have had an offer; the first stage has 20", n)
	}
	if text := r.Must(t, "campaign", "show", id); c.Reason == "" || !strings.Contains(text, c.Reason) || !strings.Contains(text, c.Failures[0].Reason) {
		t.Errorf("show does not say why the campaign has halted:\n%s", text)
	}
	if code, _, stderr := r.Run(t, "", "campaign", "resume", id); code != cli.ExitFailed || !strings.Contains(stderr, "halt-above") {
		t.Errorf("resume without a higher limit: code %d, %s", code, stderr)
	}
}

func TestABadVersionHaltsItsCampaign(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	n := cmdtest.StartNode(t, t.TempDir())
	image := configtest.File(t, "fw.bin", "version 2")
	n.Must(t, "update", "add", "fw", "2", image)

	t.Run("devices fall silent", func(t *testing.T) {
		t.Parallel()
		r := withFleet(t, n, "silent", "--fail-updates", "30", "--fail-silently")
		r.haltInTheFirstStage("silent", "--install-time", "2s")
		var c campaignapi.Campaign
		if r.decode(&c, "campaign", "cancel", "silent"); c.Status != "cancelled" {
			t.Errorf("after cancel, the campaign is %s", c.Status)
		}
	})

	t.Run("devices report failures", func(t *testing.T) {
		t.Parallel()
		r := withFleet(t, n, "loud", "--fail-updates", "30")
		var plan campaignapi.Plan
		r.decode(&plan, "campaign", "create", "loud", "--where", r.where, "--stages", "20,10%,90%", "--dry-run")
		want := []campaignapi.PlanStage{
			{Stage: 1, Target: "20", Size: 20, Cumulative: 20}, {Stage: 2, Target: "10%", Cumulative: 20}, {Stage: 3, Target: "90%", Size: 7, Cumulative: 27},
		}
		if !slices.Equal(plan.Stages, want) || plan.LeftOut != 3 {
			t.Errorf("the dry run returns %+v", plan)
		}
		r.haltInTheFirstStage("loud")

		r.Must(t, "campaign", "resume", "loud", "--halt-above", "100")
		c := r.await("loud", "the campaign passes its first stage", func(c *campaignapi.Campaign) bool { return c.Stage > 1 })
		var rows []campaignapi.Row
		if r.decode(&rows, "campaign", "rows", "loud"); len(rows) != campaignFleet || c.HaltAbove != 100 {
			t.Errorf("the campaign has %d rows and the limit %g", len(rows), c.HaltAbove)
		}
		r.decode(&rows, "campaign", "rows", "loud", "--status", "failed")
		if len(rows) == 0 || slices.ContainsFunc(rows, func(r campaignapi.Row) bool { return r.Status != "failed" || r.Detail != "simulated failure" }) {
			t.Errorf("the failed rows are %+v", rows)
		}
		if list := r.Must(t, "campaign", "list"); !strings.Contains(list, "\nloud ") {
			t.Errorf("the list lacks the campaign:\n%s", list)
		}
		if trail := r.Must(t, "audit", "--actor", "admin", "--json"); strings.Count(trail, `"campaigns/loud"`) < 2 {
			t.Errorf("the audit trail lacks the creation or the resumption:\n%s", trail)
		}
	})
}
