package released_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/internal/dev/testbuild"
)

// medium is the form in which a release has left a hub.
type medium string

const (
	dataDirectory medium = "data directory"
	exactBackup   medium = "exact backup" // has the log, with its rows and open windows
	backupFile    medium = "backup file"  // has only the definitions and the positions
)

// meaningsOrigin is an archive or a backup of the hub "meanings".
type meaningsOrigin struct {
	release string
	medium  medium
}

var meaningsOrigins = []meaningsOrigin{
	{sixthRelease, dataDirectory},
	{sixthRelease, backupFile},
	{seventhRelease, dataDirectory},
	{seventhRelease, exactBackup},
	{seventhRelease, backupFile},
}

func (o meaningsOrigin) String() string { return o.release + "/" + string(o.medium) }

func TestMeaningsOfReleasesOpenWhole(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()

	for _, origin := range meaningsOrigins {
		t.Run(origin.String(), func(t *testing.T) {
			t.Parallel()
			origin.check(t, origin.unpack(t))
		})
	}
}

// The node is killed as soon as it announces a step, and then again at the next step that it announces.
func TestMeaningsOpenWholeAfterAKillAtEachStepOfTheMigration(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()

	origin := meaningsOrigin{sixthRelease, dataDirectory}
	data := origin.unpack(t)
	killAtEachStep(t, data, origin.release)
	origin.check(t, data)
}

// unpack returns a data directory on which no node of the present build has started yet.
func (o meaningsOrigin) unpack(t *testing.T) (data string) {
	t.Helper()
	data = filepath.Join(t.TempDir(), "data")

	switch o.medium {
	case dataDirectory:
		if err := unpackDir(meaningsFile(o.release, ".tar.gz"), data); err != nil {
			t.Fatal(err)
		}
	case exactBackup:
		location := t.TempDir()
		if err := unpackDir(meaningsFile(o.release, "-exact.tar.gz"), location); err != nil {
			t.Fatal(err)
		}
		cmdtest.MustRestore(t, location, "--data", data)
	case backupFile:
		cmdtest.MustRestore(t, meaningsFile(o.release, ".backup"), "--data", data)
	}
	return data
}

// check starts a node on the directory, does what its owner would do after the upgrade, and compares all rows.
func (o meaningsOrigin) check(t *testing.T, data string) {
	t.Helper()
	h := upgradedHub{cmdtest.StartKilledHubOf(t, testbuild.Program(t), data, releasedFlags(o.release)...), o.medium}
	info, _ := h.At()

	if o.medium != dataDirectory {
		produceSamples(t, info.Kafka, unread)
	}
	produceSamples(t, info.Kafka, upgraded)
	h.awaitEach("after the upgrade", h.suspensionFaults)

	h.endSuspensions()
	awaitSamples(h.KilledHub)
	produceSamples(t, info.Kafka, closing)
	awaitSamples(h.KilledHub)
	h.awaitEach("before the repairs", h.faultsBeforeRepair)

	h.repair()
	h.awaitEach("after the repairs", h.faultsAfterRepair)

	// A second start must neither mark nor suspend anything again.
	h.Kill()
	h.Start()
	h.awaitEach("after a second start", h.faultsAfterRepair)
}

// upgradedHub is the hub "meanings" on a node of the present build.
type upgradedHub struct {
	*cmdtest.KilledHub
	medium medium
}

func pipelineOf(h *cmdtest.KilledHub, name string) (p pipelineapi.Pipeline) {
	h.T.Helper()
	h.Must("GET", "/pipelines/"+name, nil, &p)
	return p
}

// awaitEach waits until no pipeline has a fault, and reports the faults that stay.
func (h upgradedHub) awaitEach(when string, faultsOf func(meaning) []string) {
	h.T.Helper()
	deadline := time.Now().Add(cmdtest.Within)
	if h.T.Failed() { // the faults that were reported would only use up the time again
		deadline = time.Now().Add(cmdtest.Within / 10)
	}

	for _, m := range meanings {
		faults := faultsOf(m)
		for len(faults) > 0 && time.Now().Before(deadline) {
			<-time.After(100 * time.Millisecond)
			faults = faultsOf(m)
		}

		if len(faults) > 0 {
			h.T.Errorf("%s, %s:\n\t%s", m.name, when, strings.Join(faults, "\n\t"))
		}
	}
}

// suspensionFaults checks that exactly the queries whose old meaning was legitimate wait for their owner.
func (h upgradedHub) suspensionFaults(m meaning) []string {
	p := pipelineOf(h.KilledHub, m.name)
	if m.outcome != suspended {
		return runningFaults(p)
	}

	if p.State != "suspended" {
		return []string{"it is " + p.State + ", want suspended"}
	}
	if !strings.Contains(fmt.Sprint(p.Problems), m.advice) {
		return []string{fmt.Sprintf("no problem has the advice %q: %v", m.advice, p.Problems)}
	}
	return nil
}

func runningFaults(p pipelineapi.Pipeline) []string {
	if p.State != "running" && p.State != "switching" {
		return []string{fmt.Sprintf("it is %s: %s", p.State, p.Cause)}
	}
	return nil
}

func (h upgradedHub) endSuspensions() {
	h.T.Helper()
	for _, m := range meanings {
		switch {
		case m.replacement != "":
			h.try("pipeline", "apply", m.name, "--query", m.sql(m.replacement))
		case m.outcome == suspended:
			h.try("pipeline", "resume", m.name)
		}
	}
}

// repairs reports whether the test repairs a pipeline. A backup file has no rows that could be wrong.
func (h upgradedHub) repairs(m meaning) bool { return m.outcome == repaired && h.medium != backupFile }

func (h upgradedHub) repair() {
	h.T.Helper()
	for _, m := range meanings {
		if h.repairs(m) {
			h.try("pipeline", "repair", m.name)
		}
	}
}

// try runs a command. If that fails, the test goes on to check the other pipelines.
func (h upgradedHub) try(args ...string) {
	h.T.Helper()
	code, stdout, stderr := cmdtest.Shell{}.Run(h.T, append(args, "--data", h.Data)...)
	if code != cli.ExitDone {
		h.T.Errorf("%v: %s%s", args, stdout, stderr)
	}
}

func (h upgradedHub) faultsBeforeRepair(m meaning) []string {
	rows, faults := h.compare(m, m.outcome == corrected || m.outcome == repaired)

	isOutdated := func(r resultRow) bool { return r.State == "outdated" }
	if h.repairs(m) && !slices.ContainsFunc(rows, isOutdated) {
		faults = append(faults, "no row is outdated")
	}
	return faults
}

func (h upgradedHub) faultsAfterRepair(m meaning) []string {
	if !h.repairs(m) {
		return h.faultsBeforeRepair(m)
	}

	rows, faults := h.compare(m, false)
	for _, row := range rows {
		if !h.isClean(row.State) {
			faults = append(faults, fmt.Sprintf("the row %v is still %s", row, row.State))
		}
	}
	return faults
}

// isClean reports whether a state of rows is free of the upgrade's marks. A restore adds marks of its own.
func (h upgradedHub) isClean(state string) bool {
	return state == "final" || (state == "incomplete" && h.medium != dataDirectory)
}

// compare returns the rows of a pipeline, and how the pipeline differs from its model.
func (h upgradedHub) compare(m meaning, markExcuses bool) (rows []resultRow, faults []string) {
	p := pipelineOf(h.KilledHub, m.name)
	faults = runningFaults(p)
	if m.outcome == unchanged {
		faults = append(faults, h.markFaults(p)...)
	}

	rows, err := h.resultRows(m.name)
	if err != nil {
		return nil, append(faults, err.Error())
	}

	first := saved
	if h.medium == backupFile {
		first = unread
		markExcuses = markExcuses || m.edit != "" // this restore ends the wait of an edit
	}

	// The window of the closing samples stays open, unless a repair waits for the time of a restore.
	want := m.model(m.topic.during(first, closing))
	if isLast := func(r resultRow) bool { return r.T.After(closingTime) }; !slices.ContainsFunc(rows, isLast) {
		want = slices.DeleteFunc(want, isLast)
	}
	return rows, append(faults, rowFaults(rows, want, markExcuses)...)
}

// markFaults lists the marks and problems of a pipeline that should have none.
func (h upgradedHub) markFaults(p pipelineapi.Pipeline) (faults []string) {
	for _, d := range p.Doubts {
		if !h.isClean(d.State) {
			faults = append(faults, fmt.Sprintf("rows are %s, because %s", d.State, d.Reason))
		}
	}

	if h.medium == dataDirectory && len(p.Problems) > 0 {
		faults = append(faults, fmt.Sprintf("it has problems: %v", p.Problems))
	}
	return faults
}

// resultRows reads a table as its users do, who see only the newest version of each row.
func (h upgradedHub) resultRows(table string) ([]resultRow, error) {
	query := "SELECT t, deviceId, tenant, n, v, $state AS state FROM " + table
	_, answer, _, err := h.Ask("POST", "/sql", map[string]string{"query": query, "from": "2026-01-01T00:00:00Z"})
	if err != nil {
		return nil, err
	}

	var result struct{ Rows []resultRow }
	if json.Unmarshal(answer, &result) != nil || result.Rows == nil {
		return nil, fmt.Errorf("cannot read the rows: %s", answer)
	}
	return result.Rows, nil
}

// rowFaults compares rows with those of a model. Even if a mark excuses a wrong row, the rows together must count
// each sample once. So a missing row shows in that sum, or in another row that has its samples.
func rowFaults(rows, want []resultRow, markExcuses bool) (faults []string) {
	missing := sortedTexts(want)
	for _, row := range rows {
		i := slices.Index(missing, row.String())
		switch {
		case i >= 0:
			missing = slices.Delete(missing, i, i+1)
		case !markExcuses || !row.isMarked():
			faults = append(faults, fmt.Sprintf("the row %v is wrong, and its state is %q", row, row.State))
		}
	}

	if counted(rows) != counted(want) {
		faults = append(faults, fmt.Sprintf("the rows count %d samples, want %d", counted(rows), counted(want)))
	}
	if len(faults) > 0 {
		faults = append(faults, "the model's other rows are: "+strings.Join(missing, ", "))
	}
	return faults
}

func counted(rows []resultRow) (n int) {
	for _, row := range rows {
		n += row.N
	}
	return n
}
