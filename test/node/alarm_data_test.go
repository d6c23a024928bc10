package node

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/features/alarms/tryout"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

const freezerType = `{"devices":"tags.kind = 'freezer'","fields":[{"name":"temperature","type":"number","min":-50},{"name":"door","type":"text"}]}`

func (n engineNode) freezers(ids ...string) {
	for _, id := range ids {
		n.Device(id)
		n.patchTwin(id, `{"tags":{"kind":"freezer"}}`)
	}
	n.Must("PUT", "/types/freezer", freezerType)
}

// wantCoverage waits until a rule's coverage is as in "1 of 3: a (unfit)".
func (n engineNode) wantCoverage(rule, want string) {
	n.T.Helper()
	hubtest.Eventually(n.T, "the coverage "+want, func() bool {
		c := wiretest.AnswerOf[alarmapi.RuleStatus](n.Node, "GET", "/alarm-rules/"+rule, "").Coverage
		if c == nil || c.Partial {
			return false
		}
		slices.SortFunc(c.LostDevices, func(a, b alarm.LostDevice) int { return strings.Compare(a.Key, b.Key) })
		return fmt.Sprintf("%d of %d: %s", c.Usable, c.Devices, c.DescribeLost(9)) == want
	})
}

// wantLatest waits until a device's latest values contain a text.
func (n engineNode) wantLatest(id, text string) {
	n.T.Helper()
	hubtest.Eventually(n.T, "the latest value "+text, func() bool { return strings.Contains(n.Must("GET", "/devices/"+id+"/latest", ""), text) })
}

func TestARuleNamesTheDevicesThatHaveLostTheirValues(t *testing.T) {
	t.Parallel()
	c := historyConfig(t)
	n := startEngineNode(t, c)
	n.freezers("a", "b")
	n.Device("lamp")
	n.Message("a", `{"temperature":-20}`)
	n.Message("b", `{"temperature":-20}`)
	n.wantLatest("a", "-20")
	n.wantLatest("b", "-20")
	n.Must("PUT", "/alarm-rules/warm", `{"when":"temperature > -15"}`)
	n.wantCoverage("warm", "2 of 3: ")
	n.Message("a", `{"temperature":-127}`)
	for range 3 {
		n.Message("lamp", `{"on":true}`)
	}
	n.wantCoverage("warm", "1 of 3: a (unfit)")
	n.Stop()

	n = startEngineNode(t, c)
	n.wantCoverage("warm", "1 of 3: a (unfit)")
	for range 3 {
		n.Message("b", `{"temp":4}`)
	}
	n.wantCoverage("warm", "0 of 3: a (unfit), b (missing)")
	if got := wiretest.AnswerOf[alarmapi.Summary](n.Node, "GET", "/alarms/summary", ""); !slices.Equal(got.Blind, []string{"warm"}) {
		t.Errorf("the summary is %+v", got)
	}
	n.Stop()

	n = startEngineNode(t, c)
	n.wantCoverage("warm", "0 of 3: a (unfit), b (missing)")
	n.Message("a", `{"temperature":-19}`)
	n.wantCoverage("warm", "1 of 3: b (missing)")
	if got := n.Must("PUT", "/alarm-rules/warm?dryRun=true", `{"when":"temperature > -15","noData":"1h"}`); !strings.Contains(got, "have never sent its fields, such as lamp;") {
		t.Errorf("with no-data for all devices, the answer is %s", got)
	}
}

func TestARuleStartsFromTheLatestValuesAndShowsThePresentOnes(t *testing.T) {
	t.Parallel()
	n := startEngineNode(t, historyConfig(t))
	n.freezers("a")
	n.Message("a", `{"door":"closed"}`)
	n.wantLatest("a", "closed")
	const when = `{"when":"temperature > -15 AND door = 'closed'","remember":`
	n.Must("PUT", "/alarm-rules/expired", when+`"1ms"}`)
	n.Must("PUT", "/alarm-rules/thawing", when+`"forever"}`)
	if got := n.Must("PUT", "/alarm-rules/keyed", when+`"1h","key":"site"}`); !strings.Contains(got, "no last values of temperature, door until they are sent again") {
		t.Errorf("with a key, the answer is %s", got)
	}
	n.Message("a", `{"temperature":-14.5}`)
	n.wantEvents("thawing", "a raised")
	for _, step := range [][2]string{{"6.5", `{"temperature":6.5,"door":"closed"}`}, {"-127", `{"temperature":null,"door":"closed"}`}} {
		n.Message("a", `{"temperature":`+step[0]+`}`)
		hubtest.Eventually(t, "the present values "+step[1], func() bool {
			a := wiretest.AnswerOf[alarmapi.Page](n.Node, "GET", "/alarms?rule=thawing", "").Alarms[0]
			return string(a.Present) == step[1] && string(a.Values) == `{"temperature":-14.5,"door":"closed"}`
		})
	}
	n.Message("a", `{"door":"closed"}`)
	n.wantCoverage("thawing", "0 of 1: a (unfit)")
	n.wantEvents("expired")
}

func TestARereadCorrectsWhatARuleRemembers(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := startEngineNode(t, historyConfig(t))
	n.Device("a")
	n.Message("a", `{"Door":"open"}`)
	n.wantLatest("a", "open")
	const kind = `{"devices":"deviceId = 'a'","fields":[{"name":"temperature","type":"number","min":%d},{"name":"door","type":"text"}],"drivers":[{"select":{"door":%q}}]}`
	n.Must("PUT", "/types/freezer", fmt.Sprintf(kind, -18, "UPPER(door)"))
	n.Must("PUT", "/alarm-rules/thawing", `{"when":"temperature > -15 AND door = 'closed'","remember":"forever"}`)
	n.Message("a", `{"temperature":-21,"door":"closed"}`)
	n.wantCoverage("thawing", "0 of 1: a (unfit)")
	n.Must("PUT", "/types/freezer", fmt.Sprintf(kind, -50, "LOWER(door)"))
	n.Must("POST", "/types/freezer/reread", `{}`)
	n.wantCoverage("thawing", "1 of 1: ")
	n.Message("a", `{"temperature":5}`)
	n.wantEvents("thawing", "a raised")
}

func TestTryingARuleGivesTheEventsOfTheLiveRule(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := startEngineNode(t, historyConfig(t))
	ids, random := []string{"a", "b", "c"}, rand.New(rand.NewPCG(1, 2))
	n.freezers(ids...)
	for _, id := range ids {
		n.Message(id, `{"door":"closed"}`)
		n.wantLatest(id, "closed")
	}
	const rule = `{"name":"thawing","when":"temperature > -15 AND door = 'closed'","remember":"forever","noData":"1s"}`
	n.Must("PUT", "/alarm-rules/thawing", rule)
	applied := wiretest.AnswerOf[alarmapi.RuleStatus](n.Node, "GET", "/alarm-rules/thawing", "").Applied
	live := func() (events []alarm.Event) {
		for _, r := range n.Records(alarm.DefaultEventsTopic) {
			events = append(events, alarm.Event{})
			if err := json.Unmarshal(r.Value, &events[len(events)-1]); err != nil {
				t.Fatal(err)
			}
		}
		return events
	}
	// The engine's start is an outage, which a trial does not know. So the comparison begins after its grace.
	allMissing := func() bool {
		page := wiretest.AnswerOf[alarmapi.Page](n.Node, "GET", "/alarms", "")
		return len(slices.DeleteFunc(page.Alarms, func(a alarm.Alarm) bool { return a.Reason != alarm.NoData })) == len(ids)
	}
	hubtest.Eventually(t, "the first alarms", allMissing)
	bodies := []string{`{"temperature":-20}`, `{"temperature":5}`, `{"temperature":5}`, `{"temperature":-127}`, `{"door":"open"}`, `{"door":"closed"}`, `{}`}
	for range 3 {
		for range 40 {
			n.Message(ids[random.IntN(len(ids))], bodies[random.IntN(len(bodies))])
		}
		for _, id := range ids {
			n.Message(id, bodies[0])
		}
		last := time.Now()
		hubtest.Eventually(t, "the alarms about missing data", func() bool {
			events := live()
			return events[len(events)-1].Time.After(last) && allMissing()
		})
	}
	describe := func(events []alarm.Event) map[string][]string {
		byKey := map[string][]string{}
		for _, e := range events {
			at := e.Time
			if byKey[e.Key] == nil {
				at = time.Time{}
			}
			byKey[e.Key] = append(byKey[e.Key], fmt.Sprintf("%s %s %s %s\n", at.Format(time.StampMilli), e.State, e.Reason, e.Values))
		}
		return byKey
	}
	tried := wiretest.AnswerOf[tryout.Response](n.Node, "POST", "/alarms/try", fmt.Sprintf(`{"rule":%s,"from":%q}`, rule, applied.Format(time.RFC3339Nano)))
	if got, want := fmt.Sprint(describe(tried.Events)), fmt.Sprint(describe(live())); got != want || len(tried.Events) < 30 {
		t.Errorf("the trial gives\n%s\nand the live rule\n%s", got, want)
	}
}

func TestARuleThatSelectsNoDeviceIsBlind(t *testing.T) {
	t.Parallel()
	c := historyConfig(t)
	n := startEngineNode(t, c)
	wantBlind := func(rules ...string) {
		t.Helper()
		hubtest.Eventually(t, fmt.Sprint("the blind rules ", rules), func() bool {
			return slices.Equal(wiretest.AnswerOf[alarmapi.Summary](n.Node, "GET", "/alarms/summary", "").Blind, rules)
		})
	}
	n.freezers("a")
	n.Must("PUT", "/alarm-rules/quiet", `{"silent":"1h","devices":"tags.kind = 'fridge'"}`)
	n.Must("PUT", "/alarm-rules/warm", `{"when":"temperature > -15","devices":"tags.kind = 'freezer'"}`)
	wantBlind("quiet")
	n.patchTwin("a", `{"tags":{"kind":"fridge"}}`)
	wantBlind("warm")
	n.Stop()

	n = startEngineNode(t, c)
	wantBlind("warm")
	if got := n.Must("GET", "/alarm-rules/warm", ""); !strings.Contains(got, "it selects no device") {
		t.Errorf("the rule is %s", got)
	}
}
