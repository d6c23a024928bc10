package history

import (
	"errors"
	"fmt"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/persistence/history"
)

// failure describes an error that keeps the history of a source from being written or read.
func failure(source string, err error) statusapi.Problem {
	if errors.Is(err, disk.ErrFull) || disk.IsFull(err) {
		next := "free some space, or lower files.keep_free"
		if source == history.Devices { // that setting does not limit the files of a result topic without a history
			next = "free some space, or lower history.max_bytes or files.keep_free"
		}
		return statusapi.Problem{
			Code: statusapi.DiskFull, Source: source, Detail: err.Error(),
			Message: "the history is waiting for free disk space", Next: next,
		}
	}
	return statusapi.Problem{
		Code: statusapi.Failing, Source: source, Detail: err.Error(),
		Message: "the history is waiting after an error", Next: "fix the error that gemello status shows for the history; the history then catches up by itself",
	}
}

func unreadable(source string, err error) statusapi.Problem {
	return statusapi.Problem{
		Code: statusapi.Failing, Source: source, Detail: err.Error(),
		Message: "this node cannot read the state of the history", Next: "check that the node can reach history.location and the log",
	}
}

func notShared(cause string) statusapi.Problem {
	return statusapi.Problem{
		Code: statusapi.NotShared, Detail: cause,
		Message: "the history is waiting, because the nodes do not use the same location", Next: "set history.location on every node to the same shared folder or S3 bucket",
	}
}

func noRecorder() statusapi.Problem {
	return statusapi.Problem{
		Code:    statusapi.NoRecorder,
		Message: "the history is waiting, because no node writes it", Next: "run gemello cluster, and check that partition 0 is running on a node of this version",
	}
}

func missingTopic(topic string) statusapi.Problem {
	return statusapi.Problem{
		Code: statusapi.MissingTopic, Source: topic,
		Message: "a topic with a history does not exist", Next: "after a restore, create the topic again; to delete its history, run gemello topic delete with --force",
	}
}

func restoreCommand() shellword.Command { return shellword.Gemello("history", "restore") }
func giveUpCommand() shellword.Command  { return restoreCommand().With("--give-up") }

// adviceOnLoss says what to do about a file that is missing or damaged.
func (k *keeper) adviceOnLoss(f finding) string {
	if k.saved.HasLocation() && !f.isInNoBackup {
		return fmt.Sprintf("run '%s' to take the file from a backup", restoreCommand())
	}
	return fmt.Sprintf("put the file back from a copy, or name the location of a backup that has it in %s LOCATION; to do without the file, run '%s'",
		restoreCommand(), giveUpCommand())
}

func damagedFile(source, file, advice string) statusapi.Problem {
	return statusapi.Problem{
		Code: statusapi.DamagedFile, Source: source, Detail: file, Message: "a file of the history is damaged or missing", Next: advice,
	}
}

// orLostManifest gives a problem the right words if its error says that the source has lost its manifests.
func (k *keeper) orLostManifest(p statusapi.Problem, err error) statusapi.Problem {
	if manifest.IsLost(err) {
		p.Message, p.Next = "the list of the history's files is damaged or missing", k.adviceOnLoss(finding{})
	}
	return p
}

func vanished(source, folder string, hasBackups bool) statusapi.Problem {
	next := "mount or restore history.location"
	if hasBackups {
		next = fmt.Sprintf("mount history.location, or run '%s'", restoreCommand())
	}

	return statusapi.Problem{
		Code: statusapi.DamagedFile, Source: source, Detail: folder,
		Message: "the files of the history have disappeared", Next: next + "; otherwise, the history begins again with the records in the log",
	}
}

func setAside(folder string) statusapi.Problem {
	return statusapi.Problem{
		Code: statusapi.SetAside, Detail: folder, Message: "a restore has set another history aside",
		Next: "copy what you need of its files, and then run 'gemello history delete-set-aside'",
	}
}

// metrics describe the history of the whole hub, so every node reports the same values.
type metrics struct{ waiting, damaged prometheus.Gauge }

func newMetrics(r prometheus.Registerer) *metrics {
	gauge := func(name, help string) prometheus.Gauge {
		g := prometheus.NewGauge(prometheus.GaugeOpts{Name: name, Help: help})
		r.MustRegister(g)
		return g
	}
	return &metrics{
		waiting: gauge("gemello_history_waiting", "1 if a problem such as a full disk keeps the hub from copying records to its history, and otherwise 0."),
		damaged: gauge("gemello_history_damaged_files", "Files of the history that the hub has found to be damaged or missing."),
	}
}

// publish makes the problems of the hub visible in this node's health and metrics. Health checks and
// scrapes therefore never wait for a bucket or for another node.
func (k *keeper) publish(problems []statusapi.Problem) {
	var waiting, damaged float64
	for i := range problems {
		if problems[i].Waits() {
			waiting = 1
		} else if problems[i].Code == statusapi.DamagedFile {
			damaged++
		}
	}
	k.metrics.waiting.Set(waiting)
	k.metrics.damaged.Set(damaged)
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, p := range problems {
		known := slices.ContainsFunc(k.problems, func(old statusapi.Problem) bool { return old.Code == p.Code && old.Source == p.Source })
		if !known && p.Code != statusapi.DiskFull && p.Code != statusapi.Failing { // the recorder logs its own errors
			k.p.Logger.Warn(p.Message, "source", p.Source, "cause", p.Detail, "next", p.Next)
		}
	}
	if len(k.problems) == 0 {
		k.since = k.p.Clock.Now()
	}
	k.problems = problems
}

// components returns the most serious problem, which does not affect the node's readiness.
func (k *keeper) components() []api.Component {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.problems) == 0 {
		return nil
	}
	p := k.problems[max(slices.IndexFunc(k.problems, func(p statusapi.Problem) bool { return p.Waits() }), 0)]
	c := api.Component{Name: "history", State: api.Degraded, Since: k.since, Cause: p.Message, Next: p.Next, Impact: "some queries of the past fail"}
	switch {
	case p.Waits():
		c.Impact = "new records wait in the log; the history gets a gap if the log's retention deletes them first"
	case p.Code == statusapi.SetAside:
		c.Impact = "its files take space, never expire, and keep the readings that you delete"
	}
	return []api.Component{c}
}
