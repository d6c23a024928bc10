//go:build lives

package lives

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/test/lives/memnet"
	"github.com/gemello/gemello/test/lives/model"
	"github.com/gemello/gemello/test/lives/story"
)

const day = model.Day

// life is one run of a story: a real hub, the people and machines around it, and the model of that hub.
//
// A life has one goroutine, which plays the actions in turn. An action that meets trouble, such as a cut
// network, waits and tries again, as a person or a device would. The life ends with its first finding
// that no known fault excuses.
type life struct {
	setting
	options lifeOptions
	model   *model.Hub
	born    time.Time

	net     *memnet.Network
	outside *memnet.Host // the machine of the owner, the devices and the readers
	nodes   []*node      // of the hub, including those that are down
	log     *logProcess  // nil if the log is embedded
	trouble []func()     // each waits for the end of an incident, or ends it
	turn    int          // picks the node for the next request

	fleet   fleet
	backup  *savedBackup
	exact   exactBackups
	webhook *webhook

	lastKill time.Time

	// settledUntil is the time before which every reading has reached the history.
	settledUntil time.Time

	mu      sync.Mutex // guards the verdict, which a failing node also writes
	verdict verdict
	report  func(verdict) // does not return
}

// lifeOptions are what a life needs besides its story.
type lifeOptions struct {
	Dir     string // for all files of the life
	Planted string // a fault of gemello verify --break
	Wanted  string // a known fault that is not excused in this life
	Verbose bool   // print the transcript, with the commands' output and the nodes' logs
}

// verdict is the result of a life.
type verdict struct {
	Failure    *finding // nil if the life has passed
	Excused    []string // the known faults that the life has met
	Transcript []string // the steps that were played, with their commands and messages as comments
	Skipped    []string // the steps that made no sense when their turn came
	Steps      int      // that were played, including the first line
	Counts     counts
}

// knownFaults returns each fault that the life has met once.
func (v *verdict) knownFaults() []string {
	return slices.Compact(slices.Sorted(slices.Values(v.Excused)))
}

// counts show how much a life has checked.
type counts struct {
	Days, Rests, Readings, Expired int
	Rows, Warned, Excused          int
}

// live plays a story in the current bubble, and passes the verdict to report.
func live(s story.Story, o lifeOptions, report func(verdict)) {
	l := &life{options: o, report: report}
	hub, actions, err := read(s)
	l.check(err)
	l.setting = hub

	l.beginStep(s[0])
	l.begin()

	for i, a := range actions {
		l.beginStep(s[i+1])
		lines, began := len(l.verdict.Transcript), time.Now()
		a.do(l)
		if len(l.verdict.Transcript) == lines && time.Now().Equal(began) {
			l.note("nothing happens")
			l.verdict.Skipped = append(l.verdict.Skipped, s[i+1].String())
		}

		// The model tells actions apart by their times, which the hub keeps in milliseconds.
		elapse(2 * time.Millisecond)
	}

	l.note("after the last action, the open windows close")
	l.letWindowsClose()
	rest{Files: l.Nodes == 1}.do(l)
	l.checkCounters()
	l.checkQuiet()
	l.end(nil)
}

// begin starts the machines, and gives the hub its devices and their type.
func (l *life) begin() {
	// The bubble's clock begins in 2000, and the hub takes times before 2001 for wrong.
	elapse(time.Until(time.Date(2030, 1, 1, 21, 0, 0, 0, time.UTC)))
	l.born = time.Now()
	l.model = model.New(l.Retention, l.Keep)
	l.fleet = newFleet()
	l.exact.copying = make(chan struct{}, 1)

	l.net = memnet.New()
	l.outside = l.net.Host(outsideIP)
	l.startWebhook()
	l.startMachines()

	for _, id := range directMeters {
		createDevice{Device: id, Site: "north"}.do(l)
	}
	l.createGateway()
	l.applyType(model.Type{Field: "energy", Member: model.OldMember, Gain: 1})
}

// letWindowsClose leaps to the end of the longest window, so that the last actions show in the tables.
func (l *life) letWindowsClose() {
	longest := time.Hour
	for _, p := range l.model.Pipelines {
		longest = max(longest, p.Window)
	}
	l.pass(time.Until(model.WindowOf(time.Now(), longest).To.Add(time.Minute)))
}

func (l *life) beginStep(s story.Step) {
	l.mu.Lock()
	l.verdict.Steps++
	l.mu.Unlock()
	l.write(s.String())
}

// note adds a comment to the transcript.
func (l *life) note(format string, args ...any) {
	text := strings.ReplaceAll(fmt.Sprintf(format, args...), l.options.Dir+"/", "")
	l.write("#   " + time.Now().UTC().Format(time.DateTime) + "  " + strings.ReplaceAll(text, "\n", "\n#     "))
}

func (l *life) write(line string) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.verdict.Transcript = append(l.verdict.Transcript, line)
	l.debug(line)
}

// debug prints what only a verbose life shows.
func (l *life) debug(text string) {
	if l.options.Verbose && text != "" {
		fmt.Println(strings.TrimSuffix(text, "\n"))
	}
}

// check ends the life if the simulator cannot go on.
func (l *life) check(err error) {
	if err != nil {
		l.find(finding{Rule: runs, Text: err.Error()})
	}
}

// find ends the life with a finding, unless a known fault excuses the finding.
func (l *life) find(f finding) {
	f.Known = l.knownFaultOf(&f)
	if f.Known == "" || f.Known == l.options.Wanted {
		l.end(&f)
	}
	l.debug("excused: " + f.String())

	l.verdict.Counts.Excused++
	l.verdict.Excused = append(l.verdict.Excused, f.Known)
}

func (l *life) end(failure *finding) {
	l.mu.Lock() // for good, so that only the first failure is reported

	l.verdict.Failure = failure
	if !l.born.IsZero() {
		l.verdict.Counts.Days = int(time.Since(l.born) / day)
	}
	l.report(l.verdict)
}
