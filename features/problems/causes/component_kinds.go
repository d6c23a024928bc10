package causes

import (
	"strings"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/internal/warning"
)

// The codes that other problems depend on.
const (
	logUnavailable        = "logUnavailable"
	diskFailing           = "diskFailing"
	networkSplit          = "networkSplit"
	nodeUnavailable       = "nodeUnavailable"
	partitionsUnavailable = "partitionsUnavailable"
	coreStopped           = "partitionStopped"
	historyFailing        = "historyFailing"
	sinkFailing           = "sinkFailing"
	stateLost             = "stateLost"
	snapshotMissing       = "snapshotMissing"
	draining              = "draining"
)

// noLog returns the codes of the problems that keep a node from using the log.
func noLog() []string { return []string{logUnavailable, diskFailing, networkSplit} }

// kind says what problem a health component stands for.
type kind struct {
	code     string
	severity warning.Severity
	// follows has the codes of the problems that explain this one, if the same node has them.
	follows []string
	// ofNode says that the cause lies in the reporting node, so that a second report is a second fault. Otherwise
	// all nodes see the same cause, each in its own time.
	ofNode bool

	subject string // replaces the component's name
	lead    string // precedes a cause that is no sentence by itself
	action  string // for a component without advice
	// adviceInCause says that the component only points to another command, while a cause of several
	// clauses goes on with the remedy itself.
	adviceInCause bool
}

// kindOf classifies a component by its name, which is as stable as the JSON of the health checks.
func kindOf(c *api.Component) kind {
	if k, ok := kindOfSingle(c); ok {
		return k
	}

	// The remaining names have a second part, such as the name of a sink.
	switch first, _, _ := strings.Cut(c.Name, " "); first {
	case "devices":
		return kind{code: coreStopped, severity: warning.Critical, ofNode: true, follows: noLog(), subject: "device processing", lead: "a partition is ", action: "run 'gemello cluster' to see its progress"}
	case "pipelines":
		return kind{code: coreStopped, severity: warning.Major, ofNode: true, follows: noLog(), subject: "stream processing", lead: "a partition is ", action: "run 'gemello cluster' to see its progress"}
	case "node":
		return kind{code: nodeUnavailable, severity: warning.Major, follows: []string{logUnavailable, networkSplit}}
	case "sink":
		return kind{code: sinkFailing, severity: warning.Major, follows: noLog(), adviceInCause: true}
	case "bridge":
		return kind{code: "bridgeDisconnected", severity: warning.Major, lead: "the bridge is disconnected: "}
	case "server", "CA", "previous", "device":
		return kind{code: "certificateDue", severity: warning.Major}
	}
	return kind{code: "componentUnhealthy", severity: warning.Minor, ofNode: true}
}

// kindOfSingle classifies the components of which a node has only one.
func kindOfSingle(c *api.Component) (_ kind, ok bool) {
	if c.Name == "log" && c.State == api.Degraded {
		return kind{code: "logDamaged", severity: warning.Critical, ofNode: true, adviceInCause: true}, true
	}

	k, ok := map[string]kind{
		"process":    {code: draining},
		"log":        {code: logUnavailable, severity: warning.Critical, ofNode: true, lead: "the log is unavailable: "},
		"disk":       {code: diskFailing, severity: warning.Critical, ofNode: true, action: "free space on the disk of the data directory, or replace the disk"},
		"network":    {code: networkSplit, severity: warning.Critical},
		"intake":     {code: "intakeFailing", severity: warning.Critical, ofNode: true, follows: noLog(), lead: "the log does not accept writes: "},
		"partitions": {code: partitionsUnavailable, severity: warning.Critical, follows: []string{logUnavailable, networkSplit, nodeUnavailable}},
		"memory":     {code: "memoryFull", severity: warning.Critical, ofNode: true},

		"device limit":   {code: "deviceLimitReached", severity: warning.Major},
		"device log":     {code: "recordsExpiredUnread", severity: warning.Major},
		"log continuity": {code: "logSetBack", severity: warning.Major},
		"log size":       {code: "logTooLarge", severity: warning.Major},
		"retention":      {code: "retentionCutShort", severity: warning.Major},
		"topic reading":  {code: "transactionOpen", severity: warning.Major},
		"pipeline state": {code: stateLost, severity: warning.Major},
		"alarms":         {code: "alarmsDelayed", severity: warning.Major, follows: noLog()},
		"history":        {code: historyFailing, severity: warning.Major, follows: noLog()},
		"changes":        {code: "changeUnfinished", severity: warning.Major},
		"mqtt broker":    {code: "brokerFailing", severity: warning.Major, follows: noLog()},
		"backup":         {code: "backupFailing", severity: warning.Major},
		"sensors":        {code: "sensorsUnreached", severity: warning.Major, adviceInCause: true},
		"types":          {code: "typeUnusable", severity: warning.Major},
		"single sign-on": {code: "signOnFailing", severity: warning.Major},

		"last backup":     {code: "backupIncomplete", severity: warning.Major},
		"earlier backups": {code: "backupDamaged", severity: warning.Major},

		"snapshots":      {code: snapshotMissing, severity: warning.Minor, follows: noLog()},
		"standby copies": {code: "standbyFailing", severity: warning.Minor, ofNode: true, follows: noLog()},
		"clock":          {code: "clockOff", severity: warning.Minor, ofNode: true},
		"files":          {code: "fileLimitLow", severity: warning.Minor, ofNode: true},
		"uploads":        {code: "uploadsFailing", severity: warning.Minor},
		"mqtt":           {code: "listenerOff", severity: warning.Minor, ofNode: true},
		"https":          {code: "listenerOff", severity: warning.Minor, ofNode: true, lead: "the listener is off: "},
		"amqps":          {code: "listenerOff", severity: warning.Minor, ofNode: true, lead: "the listener is off: "},
	}[c.Name]
	return k, ok
}
