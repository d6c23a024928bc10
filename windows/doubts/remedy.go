package doubts

import (
	"fmt"

	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/windows/reasons"
)

// Remedy is what ends a doubt.
type Remedy string

// The remedies. They are part of the admin API.
const (
	Wait   Remedy = "wait"   // for the repair that is due
	Reread Remedy = "reread" // gemello type reread
	Repair Remedy = "repair" // gemello pipeline repair
	Force  Remedy = "force"  // the same with --force, if the owner agrees with what that does
	Accept Remedy = "accept" // the same with --accept, because no repair can compute the windows
)

// Remedy returns what ends the doubt. The owner can also accept any doubt that is not pending.
func (d Doubt) Remedy() Remedy {
	switch {
	case d.State == Pending:
		return Wait
	case d.Cause.Code == reasons.NeedsReread && d.Obstacle.Code == "":
		return Reread
	case d.Obstacle.Code == reasons.LostFile: // the file may be back, and a repair finds out what is true now
		return Repair
	case d.Obstacle.NeedsForce():
		return Force
	case d.Obstacle.Code == "" || d.Obstacle.MayPass():
		return Repair
	}
	return Accept
}

// Command returns the command of the doubt's remedy. For a pending doubt, that command waits for the repair.
func (d Doubt) Command() shellword.Command {
	repair := shellword.Gemello("pipeline", "repair").Operands(d.Pipeline)

	switch d.Remedy() {
	case Reread:
		return shellword.Gemello("type", "reread").Operands(d.Cause.Subject)
	case Force:
		return repair.With("--force")
	case Accept:
		return repair.With("--accept")
	case Wait, Repair:
	}
	return repair
}

// Advice tells the owner how to end the doubt.
func (d Doubt) Advice() string {
	run := fmt.Sprintf("run '%s'", d.Command())

	switch d.Remedy() {
	case Wait:
		return run + " to see what it waits for"
	case Reread:
		return run
	case Force: // that command loses values, so it is not offered ready to paste
		plain := Doubt{State: d.State, Pipeline: d.Pipeline}
		return fmt.Sprintf("run '%s' with --force to write them anyway, or with --accept to keep them", plain.Command())
	case Accept:
		if d.Obstacle.Code == reasons.LostToRestore {
			return "if the devices upload them again, a repair counts them; then " + run
		}
		return "to keep them as they are, " + run
	case Repair:
		if d.Obstacle.Code == reasons.LostFile {
			run = fmt.Sprintf("run '%s', and if the rows stay in doubt, %s", shellword.Gemello("history", "restore"), run)
		}
	}
	return run + " to compute them again, or add --accept to keep them"
}
