//go:build lives

package lives

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// checkQuiet checks that a faultless life without a loss ends without a warning, wherever the owner looks.
func (l *life) checkQuiet() {
	_, wasRestored := l.model.Last(model.Restored)
	_, wasErased := l.model.Last(model.Erased)
	_, wasResumed := l.model.Last(model.Resumed)
	if hasLoss := wasRestored || wasResumed || wasErased; hasLoss || !l.isFaultless() {
		return
	}
	complain := func(subject, place, text string) {
		l.find(finding{Rule: quiet, Table: subject, Place: place, Text: fmt.Sprintf("%s says: %s", place, text)})
	}

	// The queries stay within what the hub was configured to keep.
	kept := model.Span{From: l.born.Add(time.Hour), To: time.Now()}
	if expired := time.Now().Add(day - l.Keep); expired.After(kept.From) {
		kept.From = expired
	}
	for _, w := range l.queryReadings(kept, "").Warnings {
		complain(readingsTable, "a query of devices", w.Code+": "+w.Message)
	}
	for _, name := range l.pipelineNames() {
		for _, w := range l.queryTable(name, l.readableSpan(name, time.Now()), "").Warnings {
			if isTrue := w.Code == "pendingRows" && l.hasRowsOfOldWindows(name); !isTrue {
				complain(name, "a query of "+name, w.Code+": "+w.Message)
			}
		}
	}

	for _, p := range l.listPipelines() {
		if p.State != "running" {
			complain(p.Name, "pipeline list", p.Name+" is "+p.State)
		}
		for _, problem := range p.Problems {
			complain(p.Name, "pipeline list", problem.Code+": "+problem.Message)
		}
		for _, remark := range p.Remarks {
			isTrue := strings.Contains(remark, "await a repair") && l.hasRowsOfOldWindows(p.Name)
			if !strings.HasPrefix(remark, "note:") && !isTrue {
				complain(p.Name, "pipeline list", remark)
			}
		}
	}

	problems := l.listProblems()
	for _, p := range slices.Concat(problems.Problems, problems.Dismissed) {
		lacksBackup := p.Code == "noBackup" && !l.hasSeparateLog() && len(l.exact.complete) == 0
		if !lacksBackup && !l.isFaultOfDevices(p) {
			complain(p.Subject, "problems", p.Code+": "+p.Message)
		}
	}

	var status struct {
		Health struct {
			Components []struct{ Name, State, Cause string }
		}
	}
	l.ask(gemello("status"), &status)
	for _, c := range status.Health.Components {
		if c.State != "available" {
			complain("status", "status", fmt.Sprintf("%s is %s: %s", c.Name, c.State, c.Cause))
		}
	}
}

// isFaultOfDevices reports whether a problem is about something that the devices have really done to the alarm rule.
// The hub must tell even a faultless owner of that.
func (l *life) isFaultOfDevices(p listedProblem) bool {
	if l.model.Rule == nil {
		return false
	}

	switch p.Code {
	case "staleValues", "gatewayOffline":
		return p.Affected > 0 && p.Affected <= l.countSilentDevices()
	case "ruleMayMissAlarms": // the code has other causes too
		return strings.Contains(p.Message, "met the clearing condition") && l.hasClearedByOldReading()
	}
	return false
}

// hasClearedByOldReading reports whether a reading that clears the alarm has recently arrived after a newer reading
// that was too hot for that.
func (l *life) hasClearedByOldReading() bool {
	const reportedFor = 8 * day // the hub counts in whole days

	clears := func(r model.Reading) bool { return r.Temperature < r.Limit+clearOffset(*l.model.Rule) }
	for i, r := range l.model.Readings {
		isOverruled := func(earlier model.Reading) bool {
			return earlier.Device == r.Device && earlier.Measured.After(r.Measured) && !clears(earlier)
		}

		isRecent := r.Import == "" && time.Since(r.Delivered) < reportedFor
		if isRecent && clears(r) && slices.ContainsFunc(l.model.Readings[:i], isOverruled) {
			return true
		}
	}
	return false
}

// countSilentDevices counts the devices whose newest measurement is so old that the alarm rule is blind to them. An
// upload of older readings tells the rule nothing about the present.
func (l *life) countSilentDevices() (count int64) {
	const silentAfter = 26 * time.Hour

	heard := map[string]time.Time{}
	for _, r := range l.model.Readings {
		device, exists := l.model.Devices[r.Device]
		wasSent := exists && r.Import == "" && r.DeviceCreated.Equal(device.Created)
		if wasSent && r.Measured.After(heard[r.Device]) {
			heard[r.Device] = r.Measured
		}
	}

	for _, last := range heard {
		if time.Since(last) >= silentAfter {
			count++
		}
	}
	return count
}

// hasRowsOfOldWindows reports whether a chain may still have rows from before a change of the window, because the
// window that replaces them is open. Those rows are wrong, so Honest demands a warning.
func (l *life) hasRowsOfOldWindows(name string) bool {
	return slices.ContainsFunc(l.model.Events, func(e model.Event) bool {
		isOfChain := e.Table == name || e.Table == l.model.Pipelines[name].Writer()
		return e.Kind == model.Edited && isOfChain && e.Span.To.After(e.At) && time.Since(e.Span.To) < restTime
	})
}
