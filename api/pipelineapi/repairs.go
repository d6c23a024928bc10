package pipelineapi

import (
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Repairs corrects the past rows of pipelines. It works on any node.
type Repairs interface {
	// Request stores and audits a request. It does not wait for the repair.
	Request(ctx context.Context, name string, r RepairRequest, by device.Audit) (Repair, error)
	// Describe adds the state of their repairs and their doubtful windows to pipelines, and the remarks and problems that follow.
	Describe(ctx context.Context, pipelines []Pipeline)
	// IsCorrected reports whether the owner has voided or corrected the counted readings.
	IsCorrected(c remark.Count) bool
	// CheckSoFar refuses definitions with which the open windows of some pipeline could not be computed.
	CheckSoFar(ctx context.Context, defs []pipeline.Definition) error
}

// RepairRequest asks for the repair of the windows in a range of event time, or of the doubtful windows.
type RepairRequest struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"` // zero stands for the present
	// DryRun counts the differences, but writes no rows.
	DryRun bool `json:"dryRun,omitempty"`
	// PresentTwins joins all readings with today's twins.
	PresentTwins bool `json:"presentTwins,omitempty"`
	// Doubtful asks for the doubtful windows of the pipeline and of the chain behind it. The hub then sets the range.
	Doubtful bool `json:"doubtful,omitempty"`
	// Accept, with Doubtful, leaves the rows as they are, and ends their warnings.
	Accept bool `json:"accept,omitempty"`
	// Force lets a repair of the doubtful windows empty values and withdraw rows. It also lets any repair replace
	// rows that may have counted late readings which were lost afterwards.
	Force bool `json:"force,omitempty"`
}

// The states of a [Repair].
const (
	RepairRunning  = "running"
	RepairDone     = "done"
	RepairCanceled = "canceled"
	RepairFailed   = "failed"
)

// Repair is a request with its progress.
type Repair struct {
	ID string `json:"id"`
	RepairRequest
	Created time.Time `json:"created"`
	State   string    `json:"state"`
	Cause   string    `json:"cause,omitempty"` // why the repair waits, or has failed
	Percent int       `json:"percent"`
	RepairResult
	// OpenFrom is the end of the range's first window that was still open when the repair was done.
	OpenFrom time.Time `json:"openFrom,omitzero"`
	// Chain names the pipelines further down that have a request with the same ID, in the order of their repairs.
	Chain []string `json:"chain,omitempty"`
	// Accepted counts the ranges of windows that the request has accepted.
	Accepted int `json:"accepted,omitempty"`
	// AcceptedRestore says that the request has accepted what a restore has done to rows without windows.
	AcceptedRestore bool `json:"acceptedRestore,omitempty"`
	// Totals has the numeric columns of the compared rows.
	Totals []ColumnTotal `json:"totals,omitempty"`
}

func (r *Repair) hasTakenEffect() bool { return r.State == RepairDone && !r.DryRun }

// RepairResult says what repairs have done with the rows that they compared.
type RepairResult struct {
	Added     int64      `json:"added"`
	Changed   int64      `json:"changed"`
	Withdrawn int64      `json:"withdrawn"`
	Unchanged int64      `json:"unchanged"`
	Kept      []KeptRows `json:"kept,omitempty"`
	// Incomplete counts the added and changed rows that lack some input, and Emptied the values that have become NULL.
	Incomplete int64 `json:"incomplete,omitempty"`
	Emptied    int64 `json:"emptied,omitempty"`
	// Warnings describe the input that was not used as it was sent.
	Warnings []string `json:"warnings,omitempty"`
	// Findings has the warnings that need attention, as problems.
	Findings []warning.Problem `json:"findings,omitempty"`
}

// ColumnTotal is the sum of a numeric column over the rows that a request has compared.
type ColumnTotal struct {
	Table  string  `json:"table"`
	Column string  `json:"column"`
	Before float64 `json:"before"`
	After  float64 `json:"after"`
}

// DoubtfulWindows are windows of a result table whose rows may be wrong or missing.
type DoubtfulWindows struct {
	Table  string `json:"table"`
	Device string `json:"device,omitempty"` // empty for all devices
	// From and To enclose the ends of the windows. From is zero if the windows begin with the table.
	From time.Time `json:"from,omitzero"`
	To   time.Time `json:"to"`
	// State is pending, outdated or incomplete. Scripts search a list of pipelines for the name "state".
	State string `json:"rowState"`
	// Cause and Obstacle are codes. Obstacle is set if a repair has kept the rows. Reason has both in words.
	Cause    string `json:"cause"`
	Obstacle string `json:"obstacle,omitempty"`
	Reason   string `json:"reason"` // can follow "because"
	// Pipeline has the doubt in its own set. It can be a pipeline further up the chain.
	Pipeline string `json:"pipeline"`
	Remedy   string `json:"remedy"` // wait, reread, repair, force or accept
	Command  string `json:"command"`
}

// KeptRows reports windows that could not be repaired, and whose rows therefore stay as they are.
type KeptRows struct {
	Reason string `json:"reason"`         // can follow "because"
	Code   string `json:"code,omitempty"` // of the reason
	// From and To enclose the ends of the windows.
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	Rows int64     `json:"rows"` // 0 if the number is unknown
	At   time.Time `json:"at"`   // of the newest attempt
}

// Text returns the report as a sentence for people.
func (k KeptRows) Text() string {
	windows := "the window that ends at " + k.To.Format(time.RFC3339)
	if k.From.Before(k.To) {
		windows = "windows that end between " + k.From.Format(time.RFC3339) + " and " + k.To.Format(time.RFC3339)
	}
	return "could not repair " + windows + ", because " + k.Reason
}

// RepairStatus is the state of the repairs of one pipeline.
type RepairStatus struct {
	// Due counts the ranges of windows that are about to be repaired, and Open those that must close first.
	Due  int `json:"due"`
	Open int `json:"open"`
	// Problem says why the repairs do not advance.
	Problem string `json:"problem,omitempty"`
	// Repairs counts the automatic repairs. Newest and the result refer to those repairs too.
	Repairs int64     `json:"repairs"`
	Newest  time.Time `json:"newest,omitzero"`
	RepairResult
	// Devices are the devices that keep sending late readings.
	Devices []string `json:"devices,omitempty"`
	// Requests are the running and the most recent requests, the oldest first.
	Requests []Repair `json:"requests,omitempty"`
}

// HasCured reports whether a request has since computed the rows of all counted records, and has not met their cause
// again. The status may be nil.
func (s *RepairStatus) HasCured(c remark.Count) bool {
	times := c.Times()
	if s == nil || times.IsEmpty() {
		return false
	}

	return slices.ContainsFunc(s.Requests, func(r Repair) bool {
		hasWrittenRange := r.hasTakenEffect() && !r.Doubtful && len(r.Kept) == 0
		covers := windows.Between(windows.TickOf(r.From), windows.TickOf(r.To)).Covers(times)
		recurs := slices.ContainsFunc(r.Findings, func(p warning.Problem) bool { return p.Code == c.Kind.Code() })
		return hasWrittenRange && covers && !recurs
	})
}

// HasRunSince reports whether rows have been repaired or accepted after a time. The status may be nil.
func (s *RepairStatus) HasRunSince(t time.Time) bool {
	if s == nil {
		return false
	}

	isLater := func(r Repair) bool { return r.hasTakenEffect() && r.Created.After(t) }
	return s.Newest.After(t) || slices.ContainsFunc(s.Requests, isLater)
}
