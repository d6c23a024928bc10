package certificatesim

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/bench/verify"
)

// Verdict is the result of a run.
type Verdict struct {
	Devices, Nodes int
	Rounds         int // each kills a node; a run ends with the round in which it finds a fault

	Enrollments       int
	OverEST, OverMQTT int // renewals
	AfterExpiry       int // renewals of a certificate that had expired
	LostAnswers       int // on purpose, besides those that the kills have cost
	Banned            int // devices that were revoked, disabled or deleted

	LockedOut int // devices
	Accepted  int // connections and requests of banned devices
	Wrong     int // certificates, and entries of the hub's lists
	verify.Findings
	Elapsed time.Duration
}

// Passed reports whether the run has found no fault.
func (v *Verdict) Passed() bool { return v.LockedOut+v.Accepted+v.Wrong == 0 }

func (v *Verdict) String() string {
	nodes := "1 node"
	if v.Nodes > 1 {
		nodes = fmt.Sprint(v.Nodes, " nodes")
	}
	return fmt.Sprintf("%s: %d devices in %d rounds on %s, %d enrollments, %d renewals over EST (%d after expiry) and %d over MQTT, %d lost answers, "+
		"%d devices revoked, disabled or deleted: %d locked out, %d accepted after %s, %d wrong (%s)",
		verify.ResultWord(v.Passed()), v.Devices, v.Rounds, nodes, v.Enrollments, v.OverEST, v.AfterExpiry, v.OverMQTT, v.LostAnswers,
		v.Banned, v.LockedOut, v.Accepted, takesEffect, v.Wrong, v.Elapsed.Round(time.Second))
}
