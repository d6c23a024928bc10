package api

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
)

// SensorAssignment is the member sensor of an exported device for which a gateway speaks.
type SensorAssignment struct {
	DeviceID string `json:"-"`
	Rule     string `json:"rule"`
	Name     string `json:"name"` // as the gateway spells it
	Via      string `json:"via"`  // the gateway's device ID, or login/NAME
	// Created says that the rule has created the device, which then counts toward the rule's limit.
	Created bool `json:"created,omitempty"`
}

// SensorMoves is what exports and imports need of the sensor rules.
type SensorMoves interface {
	// Assignments returns all assignments.
	Assignments(ctx context.Context) []SensorAssignment
	// Restore stores the assignments of existing devices, whose rules need not exist yet. Only with overwrite
	// does it replace other assignments. The result has one outcome for each assignment.
	Restore(ctx context.Context, all []SensorAssignment, overwrite bool, by device.Audit) ([]SensorOutcome, error)
}

// SensorOutcome is the result of importing one assignment.
type SensorOutcome struct {
	Changed bool
	Refusal error
}

const (
	// assignmentBatch is how many assignments share one change of the settings.
	assignmentBatch = 500
	// maxPendingBytes limits the assignments that wait for the end of an import. It has room for the largest fleet.
	maxPendingBytes = 32 << 20
	// pendingOverhead is about the size of a pending assignment without its texts.
	pendingOverhead = 200
)

// pendingAssignments wait until all lines have been read, because a gateway can come after its sensors.
type pendingAssignments struct {
	list  []pendingAssignment
	bytes int
}

type pendingAssignment struct {
	SensorAssignment
	line      int
	unchanged bool // the device was there already
}

// postpone keeps the assignment of a line whose device has been imported. It reports whether the line has an assignment.
func (r *importRun) postpone(l *importLine, unchanged bool) bool {
	a := l.record.Sensor
	storesDevice := l.record.ModuleID == "" && !l.record.deletes()
	if a == nil || !storesDevice || r.mover.o.Sensors == nil {
		return false
	}

	r.mu.Lock()
	size := pendingOverhead + len(l.record.ID) + len(a.Rule) + len(a.Name) + len(a.Via)
	fits := r.pending.bytes+size <= maxPendingBytes
	if fits {
		a.DeviceID = l.record.ID
		r.pending.list = append(r.pending.list, pendingAssignment{*a, l.number, unchanged})
		r.pending.bytes += size
	}
	r.mu.Unlock()

	if !fits {
		r.refuse(l, unassigned(fmt.Errorf("the input has too many sensors; split it%.0w", device.ErrArgument)))
	}
	return true
}

func unassigned(cause error) error {
	return fmt.Errorf("the device was imported, but not assigned to its gateway: %w", cause)
}

// assign stores the pending assignments, and decides their lines.
func (r *importRun) assign(ctx context.Context) error {
	slices.SortFunc(r.pending.list, func(a, b pendingAssignment) int { return a.line - b.line })
	overwrite := r.o.Overwrite || strings.EqualFold(r.o.Mode, "createOrUpdate")

	for batch := range slices.Chunk(r.pending.list, assignmentBatch) {
		wanted := make([]SensorAssignment, len(batch))
		for i := range batch {
			wanted[i] = batch[i].SensorAssignment
		}

		var outcomes []SensorOutcome
		err := r.mover.patiently(ctx, func(ctx context.Context) (err error) {
			outcomes, err = r.mover.o.Sensors.Restore(ctx, wanted, overwrite, r.o.Audit)
			return err
		})
		if err != nil {
			return fmt.Errorf("line %d: cannot assign the sensors: %w", batch[0].line, err)
		}

		for i, a := range batch {
			if refusal := outcomes[i].Refusal; refusal != nil {
				r.refuse(&importLine{number: a.line, record: importRecord{ID: a.DeviceID}}, unassigned(refusal))
			} else {
				r.accept(a.line, a.unchanged && !outcomes[i].Changed)
			}
		}
	}
	return nil
}
