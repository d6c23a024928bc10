package device

import "strings"

// groupMark precedes the stored condition of a job or campaign that has a device group. No condition can
// begin like this, so a build that does not know groups picks no device instead of too many.
const groupMark = "#group "

// MarkCondition returns the stored form of the condition of a job or campaign that has a device group.
func MarkCondition(condition string) string { return groupMark + condition }

// UnmarkCondition returns a stored condition as its author wrote it. group is the condition of the job's
// or campaign's device group, or "".
func UnmarkCondition(stored, group string) string {
	if group == "" {
		return stored
	}
	return strings.TrimPrefix(stored, groupMark)
}

// LimitTo limits a new job to the devices that match the condition of a device group.
func (j *Job) LimitTo(group string) { j.Group, j.Condition = group, MarkCondition(j.Condition) }

// Where returns the job's condition as its author wrote it.
func (j *Job) Where() string { return UnmarkCondition(j.Condition, j.Group) }

// JobCodeLeftGroup is the code of a cancelled device that had left the job's group when its step was due.
const JobCodeLeftGroup = "DeviceLeftGroup"

// StepSkip is the action that cancels a device of a job if the device is outside the job's group.
const StepSkip = "skip"
