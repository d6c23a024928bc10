package foldercmd_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestAnExportGivesAnEqualHub(t *testing.T) {
	slow(t)
	first, second := startHub(t), startHub(t)
	written := write(t, everyKind())
	first.want(0, "apply", written)
	exported := first.export()
	if text := fmt.Sprint(exported); strings.Contains(text, "s3cret") || strings.Contains(text, signature) {
		t.Errorf("the export has a secret: %s", text)
	}
	wantParts(t, exported["pipelines/means.yaml"], "early: 41m")
	wantParts(t, exported["dashboards/hall.yaml"], `"$${LITERAL}"`)
	if got := exported["alarms/hot.yaml"]; strings.Contains(got, "severity") {
		t.Errorf("the export has a default: %s", got)
	}
	dir := write(t, exported)
	second.want(3, "diff", dir)
	second.want(0, "apply", dir)
	wantEqual(t, second.export(), exported)
	if out := first.want(0, "diff", written) + first.want(0, "diff", dir) + second.want(0, "diff", dir); out != "" {
		t.Errorf("the diffs are not empty:\n%s", out)
	}
	wantParts(t, second.want(0, "apply", dir, "--prune"), "0 created, 0 updated, 0 deleted")
}

// through returns the flags that send a command through a proxy, which asks pass about each real change.
func (h *hub) through(pass func(*http.Request) bool) []string {
	target, _ := url.Parse(h.Info.Admin)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = cmdtest.HTTPClient().Transport
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && !r.URL.Query().Has("dryRun") && !pass(r) {
			panic(http.ErrAbortHandler)
		}
		proxy.ServeHTTP(w, r)
	}))
	h.t.Cleanup(server.Close)
	return []string{"--admin", server.URL, "--token-file", h.Info.TokenFile}
}

func TestAnApplyThatIsCutAfterEachCallGivesTheSameHub(t *testing.T) {
	slow(t)
	whole, cut := startHub(t), startHub(t)
	dir := write(t, everyKind())
	whole.want(0, "apply", dir)
	var calls atomic.Int32
	var made sync.Map
	args := append(cut.through(func(r *http.Request) bool { // each run gets one call further
		call := fmt.Sprint(r.URL.Path, r.ContentLength)
		if _, repeated := made.Load(call); !repeated && calls.Add(1) > 1 {
			return false
		}
		made.Store(call, true)
		return true
	}), "apply", dir)
	runs := 0
	for code := 1; code != 0 && runs < 30; runs++ {
		calls.Store(0)
		code, _, _ = cmdtest.Shell{Env: cut.env}.Run(t, args...)
	}
	if runs < 15 || runs == 30 {
		t.Errorf("the apply took %d runs, want one for each call", runs)
	}
	wantEqual(t, cut.export(), whole.export())
}

func TestAnEditDuringAnApplyIsNotOverwritten(t *testing.T) {
	slow(t)
	h := startHub(t)
	h.want(0, "alarm", "apply", "hot", "--when", "heat > 1")
	flags := h.through(func(*http.Request) bool {
		code, _, _ := h.Run(t, "", "alarm", "apply", "hot", "--when", "heat > 2")
		return code == 0
	})
	dir := write(t, map[string]string{"alarms/hot.yaml": "when: heat > 3"})
	wantParts(t, h.want(1, append(flags, "apply", dir)...), "somebody else has changed the alarm rule hot")
	wantParts(t, h.export()["alarms/hot.yaml"], "heat > 2")
}

func TestPruneDeletesOnlyWhatTheFolderHasApplied(t *testing.T) {
	slow(t)
	h := startHub(t)
	const rule, name = "when: heat > 1", "name: plant"
	h.want(0, "alarm", "apply", "by-hand", "--when", "heat > 1")
	h.want(0, "apply", write(t, map[string]string{"hub.yaml": "name: other", "alarms/theirs.yaml": rule}))
	h.want(0, "apply", write(t, map[string]string{"hub.yaml": name, "alarms/a.yaml": rule, "alarms/b.yaml": rule, "topics/kept.yaml": "retention: 1d"}))
	before := h.export()
	for _, c := range []struct {
		code  int
		files map[string]string
		want  string
	}{
		{1, nil, "neither hub.yaml nor any resource"},
		{2, map[string]string{"hub.yaml": name}, "has no resources"},
		{2, map[string]string{"alarms/a.yaml": rule}, "give the folder a name"},
		{1, map[string]string{"hub.yaml": name, "alarms/a.yaml": rule, "Alarm/b.yaml": rule}, "did you mean alarms?"},
		{1, map[string]string{"hub.yaml": name, "alarms/a.yaml": rule, "alerting/b.yaml": rule}, "seems to define it"},
		{1, map[string]string{"hub.yaml": name, "alarms/a.yaml": rule, "alarms/b.yaml.txt": rule}, "seems to define it"},
		{1, map[string]string{"hub.yaml": name, "alarms/a.yaml": rule, "alarms/b.json": rule}, "seems to define it"},
		{1, map[string]string{"hub.yaml": name, "topics/kept.yaml": "retention: 1d", "alarms.bak/b.yaml": rule}, "seems to define it"},
		{1, map[string]string{"hub.yaml": name, "alarms/a.yaml": rule, "alarms/b.yaml": ""}, "the file is empty"},
	} {
		wantParts(t, h.want(c.code, "apply", write(t, c.files), "--prune", "--allow-loss", "topic/kept"), c.want)
	}
	smaller := write(t, map[string]string{"hub.yaml": name, "alarms/a.yaml": rule})
	wantParts(t, h.want(0, "apply", smaller), "the alarm rule b is no longer in the folder")
	wantParts(t, h.want(1, "apply", smaller, "--prune"), "--allow-loss topic/kept")
	wantEqual(t, h.export(), before)
	h.want(0, "apply", smaller, "--prune", "--allow-loss", "topic/kept")
	delete(before, "alarms/b.yaml")
	delete(before, "topics/kept.yaml")
	wantEqual(t, h.export(), before)
}

func TestDiffHidesVariablesAndNeedsOnlyAViewer(t *testing.T) {
	t.Parallel()
	h := startHub(t)
	h.env["GEMELLO_VAR_WAIT"] = "7200s"
	h.want(0, "alarm", "apply", "hot", "--when", "heat > 1", "--for", "17m", "--severity", "critical")
	dir := write(t, map[string]string{"alarms/hot.yaml": "when: heat > 2\nfor: ${WAIT}"})
	_, viewer := h.CreateUser(t, "review", "--role", "viewer")
	asViewer := []string{dir, "--admin", h.Info.Admin, "--token-file", viewer}
	for _, args := range [][]string{{dir}, asViewer} {
		wantParts(t, h.want(3, append([]string{"diff"}, args...)...), "when: heat > 1 -> heat > 2", "for: (hidden) -> (hidden)", "severity: critical -> (default)")
	}
	wantParts(t, h.want(1, append([]string{"apply"}, asViewer...)...), "you cannot change the alarm rule hot")
	h.env["GEMELLO_VAR_WAIT"] = "s3cret\nwhen: x"
	wantParts(t, h.want(1, "diff", dir), "hot.yaml:2")
	h.env["GEMELLO_VAR_WAIT"] = ""
	wantParts(t, h.want(1, "diff", dir), "hot.yaml:2: for needs the environment variable GEMELLO_VAR_WAIT")
}

func TestAnEditNamesTheOriginAndWhatItBreaks(t *testing.T) {
	slow(t)
	h := startHub(t, "--alarms", "[{name: cold, when: heat < 0}]")
	wantParts(t, h.want(0, "alarm", "apply", "cold", "--when", "heat < 1"), "a restart will undo")
	h.want(0, "apply", write(t, everyKind()))
	wantParts(t, h.want(0, "type", "show", "probe"), "folder plant", "pipeline means", "alarm rule hot")
	wantParts(t, h.want(0, "type", "delete", "probe"), "belongs to the folder plant", "alarm rule hot", "pipeline means", "sink archive", `panel "Plan"`)
}

func TestExportOverwritesOnlyWithForceAndFollowsNoLink(t *testing.T) {
	slow(t)
	h := startHub(t)
	h.want(0, "alarm", "apply", "hot", "--when", "heat > 1")
	dir := write(t, map[string]string{"alarms/hot.yml": "when: heat > 2"})
	wantParts(t, h.want(1, "export", dir), "alarms/hot.yml", "--force")
	h.want(0, "export", dir, "--force")
	h.want(0, "diff", dir)
	linked := t.TempDir()
	if err := os.Symlink(t.TempDir(), filepath.Join(linked, "alarms")); err != nil {
		t.Fatal(err)
	}
	wantParts(t, h.want(1, "export", linked, "--force"), "outside the folder")
}

func TestApplyRefusesBeforeItChangesAnything(t *testing.T) {
	slow(t)
	h := startHub(t)
	files := everyKind()
	files["pipelines/count.js"] = "function onMessage(self) { self.state = {n: 1}; }"
	files["pipelines/count.yaml"] = "query: SELECT * INTO counted FROM actor.count(devices PARTITION BY deviceId)\nfunctions: {count: count.js}\n"
	h.want(0, "apply", write(t, files))
	before := h.export()
	files["pipelines/count.yaml"] += "state_ttl: 1h"
	files["pipelines/sites.yaml"] = "query: SELECT heat INTO sited FROM devices"
	wantParts(t, h.want(1, "apply", write(t, files)), "new state_ttl; to accept this", "the reference data sites is deleted")
	renamed := everyKind()
	for name, text := range renamed {
		renamed[name] = strings.ReplaceAll(text, "heat", "warmth")
	}
	wantParts(t, h.want(1, "apply", write(t, renamed)), "lack the field warmth of devices", "--allow-loss pipeline/means")
	many := everyKind()
	for i := range 10 {
		many[fmt.Sprintf("routes/enrichments/e%d.yaml", i)] = "value: x\nendpoints: [events]"
	}
	wantParts(t, h.want(1, "apply", write(t, many)), "11 enrichments, but its limit is 10")
	files["topics/daily.yaml"] = "retention: 1d"
	files["pipelines/daily.yaml"] = "repair: 3d\nquery: SELECT COUNT(*) AS n INTO daily FROM devices TIMESTAMP BY $time GROUP BY TumblingWindow(hour, 1)"
	wantParts(t, h.want(1, "apply", write(t, files)), "daily.yaml:1: the pipeline daily repairs further back")
	wantEqual(t, h.export(), before)
}

func TestAViewerComparesASinkWithoutItsTemplate(t *testing.T) {
	slow(t)
	h := startHub(t)
	files := everyKind()
	h.want(0, "apply", write(t, files))
	_, viewer := h.CreateUser(t, "review", "--role", "viewer")
	diff := []string{"diff", "--admin", h.Info.Admin, "--token-file", viewer}
	wantParts(t, h.want(0, append(diff, write(t, files))...), "the sink pager was only partly compared")
	files["sinks/pager.yaml"] += "from: start"
	wantParts(t, h.want(3, append(diff, write(t, files))...), "from: (default) -> start")
}

func TestThePlanComparesRepairWithTheTopicsOfTheHub(t *testing.T) {
	slow(t)
	h := startHub(t)
	h.want(0, "topic", "create", "daily")
	files := map[string]string{
		"pipelines/daily.yaml": "repair: 14d\nquery: SELECT COUNT(*) AS n INTO daily FROM devices TIMESTAMP BY $time GROUP BY TumblingWindow(hour, 1)",
	}
	wantParts(t, h.want(1, "diff", write(t, files)), "repairs further back than the topic daily")
	files["topics/daily.yaml"] = "name: daily"
	wantParts(t, h.want(1, "diff", write(t, files)), "repairs further back than this topic")
	files["topics/daily.yaml"] = "retention: 30d"
	h.want(0, "apply", write(t, files))
}

func TestApplyPrintsAWarningOnce(t *testing.T) {
	slow(t)
	h := startHub(t)
	h.want(0, "alarm", "apply", "warm", "--when", "heat > 6")
	out := h.want(0, "apply", "--allow-loss", "alarm/warm", write(t, map[string]string{
		"types/probe.yaml": "devices: deviceId = 'gateway'\nfields: {heat: {type: number, max: 5}}",
		"alarms/warm.yaml": "when: heat > 7",
	}))
	if strings.Count(out, "makes values above 5 ") != 1 {
		t.Errorf("want the warning about the maximum once:\n%s", out)
	}
}

func TestTheDefaultOfAnExternalLogIsALossOnlyIfItIsShorter(t *testing.T) {
	slow(t)
	h := startHub(t, "--kafka", logtest.Serve(t, logtest.Options{}).Addr())
	dir := write(t, map[string]string{"topics/daily.yaml": "name: daily"})
	h.want(0, "topic", "create", "daily", "--retention", "2h")
	h.want(0, "apply", dir)
	h.want(0, "topic", "set", "daily", "--retention", "400d")
	wantParts(t, h.want(1, "apply", dir), "older than its default retention")
}

func TestApplyWarnsOfAReaderOnlyIfItStillLacksRepair(t *testing.T) {
	slow(t)
	h := startHub(t)
	const query = "\nquery: SELECT System.Timestamp() AS t, SUM(n) AS n INTO %s FROM %s TIMESTAMP BY t GROUP BY TumblingWindow(%s, 1)"
	for _, c := range []struct {
		writer, reader string
		warnings       int
	}{{"", "", 0}, {"repair: 1d", "", 1}, {"repair: 2d", "early: 1h", 1}, {"repair: 3d", "repair: 3d", 0}} {
		out := h.want(0, "apply", write(t, map[string]string{
			"pipelines/hourly.yaml": c.writer + fmt.Sprintf(query, "hourly", "devices", "hour"),
			"pipelines/daily.yaml":  c.reader + fmt.Sprintf(query, "daily", "hourly", "day"),
		}))
		if strings.Count(out, "a reader without the setting repair") != c.warnings {
			t.Errorf("%+v:\n%s", c, out)
		}
	}
}
