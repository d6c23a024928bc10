package servecmd

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/faults"
	"github.com/gemello/gemello/bench/verify/historysim"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/cutnet"
	"github.com/gemello/gemello/internal/nodetime"
)

// trial is what gemello verify asks of the nodes that it starts and nobody else
// may: its flags are hidden and refused for every hub but one of its own.
type trial struct {
	fault        string
	flushRecords int64
	clock        trialClock
	disk         string
	cuts         string
	historySteps string
	retention    time.Duration
}

func (t *trial) add(fs *pflag.FlagSet) {
	fs.StringVar(&t.fault, "break", "", "inject this fault, to check that gemello verify detects it")
	fs.Int64Var(&t.flushRecords, "flush-records", 0, "number of records between two flushes of a partition's state; 0 uses the default")
	t.clock.add(fs)
	fs.StringVar(&t.disk, "disk-set-by", "", "file that sets the simulated free disk space in bytes; changes apply while the process runs")
	fs.StringVar(&t.cuts, "net-cut-by", "", "file with lines such as \"to HOST:PORT\", \"from HOST:PORT\" or \"to log\", which name the connections to block; changes apply while the process runs")
	fs.StringVar(&t.historySteps, "history-steps", "", "directory in which the node reports each step of its work on the history; also shortens the history's hours and days to seconds")
	fs.DurationVar(&t.retention, "short-retention", 0, "replaces log.retention, and may be shorter than an hour")
	for _, name := range []string{"break", "short-retention", "flush-records", "disk-set-by", "net-cut-by", "history-steps"} {
		_ = fs.MarkHidden(name) // it was added above
	}
}

func (t *trial) check(hub string) error {
	if (*t != trial{}) && !strings.HasPrefix(hub, verify.HubPrefix) {
		return config.Usagef("--break, --flush-records, --clock-set-by, --disk-set-by, --net-cut-by, --short-retention and --history-steps are allowed only for the test hubs that gemello verify creates, whose names start with %q", verify.HubPrefix)
	}
	if _, err := faults.Parse(t.fault); err != nil {
		return config.Usagef("--break: %v", err)
	}
	return nil
}

// openCuts follows the file of --net-cut-by. It returns nil without that flag.
func (t *trial) openCuts(ctx context.Context) (*cutnet.Net, error) {
	if t.cuts == "" {
		return nil, nil
	}
	n, err := cutnet.New(ctx, t.cuts)
	if err != nil {
		return nil, config.Usagef("--net-cut-by: %v", err)
	}
	return n, nil
}

// trialClock sets the wall clock of one process and leaves its monotonic one, and the
// machine's, alone. Each process of a trial can have its own file, or all one.
type trialClock struct{ file string }

func (t *trialClock) add(fs *pflag.FlagSet) {
	fs.StringVar(&t.file, "clock-set-by", "", "file with an offset for the clock of the process, such as 8h or -90s; changes apply while the process runs")
	_ = fs.MarkHidden("clock-set-by") // it was added above
}

// open gives a process its clock.
func (t *trialClock) open(ctx context.Context, logger *slog.Logger) (*nodetime.Clock, error) {
	o := nodetime.Options{Logger: logger}
	if t.file != "" {
		var err error
		if o.Now, err = nodetime.FromFile(ctx, t.file); err != nil {
			return nil, config.Usagef("--clock-set-by: %v", err)
		}
	}
	return nodetime.New(o), nil
}

// adaptHistory shortens the periods of the history for gemello verify --history, and plants its fault.
func (t *trial) adaptHistory(o *recorder.Options) {
	if t.historySteps == "" {
		return
	}
	o.Interval, o.Hour, o.Day = historysim.Interval, historysim.Hour, historysim.Day
	if o.Shared {
		o.Grace = historysim.Grace
	}
	o.Step = historysim.Steps(t.historySteps)
	o.Fault = map[faults.Fault]recorder.Fault{faults.HistoryLose: recorder.LoseRecord, faults.HistoryRepeat: recorder.RepeatRecords}[faults.Fault(t.fault)]
}
