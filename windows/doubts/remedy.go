package doubts

import "github.com/gemello/gemello/windows/reasons"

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
	case d.Obstacle.NeedsForce():
		return Force
	case d.Obstacle.Code == "" || d.Obstacle.MayPass():
		return Repair
	}
	return Accept
}

// Command returns the command of the doubt's remedy. For a pending doubt, that command waits for the repair.
func (d Doubt) Command() string {
	repair := "gemello pipeline repair " + d.Pipeline

	switch d.Remedy() {
	case Reread:
		return "gemello type reread " + d.Cause.Subject
	case Force:
		return repair + " --force"
	case Accept:
		return repair + " --accept"
	case Wait, Repair:
	}
	return repair
}

// Advice tells the owner how to end the doubt.
func (d Doubt) Advice() string {
	switch d.Remedy() {
	case Wait:
		return "run '" + d.Command() + "' to see what it waits for"
	case Reread:
		return "run '" + d.Command() + "'"
	case Force: // that command loses values, so it is not offered ready to paste
		plain := Doubt{State: d.State, Pipeline: d.Pipeline}
		return "run '" + plain.Command() + "' with --force to write them anyway, or with --accept to keep them"
	case Accept:
		if d.Obstacle.Code == reasons.LostToRestore {
			return "if the devices upload them again, a repair counts them; then run '" + d.Command() + "'"
		}
		return "to keep them as they are, run '" + d.Command() + "'"
	case Repair:
	}
	return "run '" + d.Command() + "' to compute them again, or add --accept to keep them"
}
