package sql

import "github.com/gemello/gemello/windows"

// Limits of one call of an actor. A call that exceeds one of them fails like a call that throws.
const (
	MaxActorState  = 256 << 10 // bytes of JSON
	MaxActorRows   = 10_000    // that one call emits
	MaxActorTimers = 1000      // of one key
	MaxTimerName   = 200       // bytes
	MaxTimerDelay  = 3660 * windows.Day
)

// ActorCall is the part of a [UserCall] that only an actor has. The Clock of the call is self.now.
type ActorCall struct {
	// Key is self.key, and State is self.state as JSON. An empty State stands for {}.
	Key   windows.Value
	State []byte
	// Timer is the argument of onTimer. If Timer is empty, onMessage is called with Row.
	Timer string
	Row   windows.Value
	// Time is row.$time, or NULL if Row needs no such member.
	Time windows.Value
	// ListeningSince returns the end of the hub's last outage that began before a time, or 0. If
	// ListeningSince is nil, the hub has had no outage.
	ListeningSince func(windows.Tick) windows.Tick
	// Log, unless it is nil, receives the lines of console.log, even if the call fails.
	Log func(line string)

	// Outcome is valid only if the call succeeds. The engine reuses the capacity of its slices.
	Outcome ActorOutcome
}

// ActorOutcome is what a call of an actor has done.
type ActorOutcome struct {
	State  []byte          // as in ActorCall
	Timers []TimerChange   // in the order of the calls
	Rows   []windows.Value // records
	// Returned says that the handler has returned a value that may have been meant as a row.
	Returned bool
}

// TimerChange is a call of setTimer, or of clearTimer if Delay is 0.
type TimerChange struct {
	Name  string
	Delay windows.Tick
}
