package forward

import (
	"errors"
	"log/slog"
	"math"
	"path/filepath"
	"slices"
	"sync"
	"time"
)

// ClockOptions configure a [Clock].
type ClockOptions struct {
	Dir string // for the clock's file
	// Now returns the wall clock with its monotonic reading, and the timestamp that the device log
	// would give a message now. This is eventlog.Log.Now.
	Now func() (at, stamp time.Time)
	// Uptime identifies the machine's current boot and returns how long ago it began. Nil asks the
	// operating system.
	Uptime func() (boot string, uptime time.Duration)
	// HubTime returns the hub's current time, if that is known. It may be nil.
	HubTime func() (t time.Time, known bool)
	Logger  *slog.Logger // nil discards
}

// Clock tells how old stored messages are. It is safe for concurrent use.
//
// A message has the timestamp ("stamp") that the device log gave it. Stamps never go back, but they
// jump ahead when the machine's clock is set, for example from 1970 to today. The difference of two
// stamps would then make every waiting message expire. So the Clock compares the progress of stamps
// with a clock that nobody can set, and records each unexplained difference as a jump:
//
//   - While the gateway runs, that clock is the monotonic clock.
//   - Across a restart of the gateway, it is the machine's uptime.
//   - Across a restart of the machine there is no such clock, so the time in which the machine was
//     off is a jump.
//
// The age of a message is the difference of the stamps, less the jumps in between. An age can
// therefore be too low, but no jump makes it too high.
type Clock struct {
	now     func() (at, stamp time.Time)
	hubTime func() (time.Time, bool)
	logger  *slog.Logger
	start   time.Time // with the monotonic reading at which the uptime was startUptime

	startUptime int64

	mu    sync.Mutex // guards the following, and is held while the file is written
	file  *stateFile
	state clockState
	saved int64     // the stamp in the file
	dirty bool      // the file lacks a jump or a change of Unset
	retry time.Time // after a failed save, the time of the next attempt
}

// clockState is the newest reading of the clocks. All times are in milliseconds.
type clockState struct {
	Stamp  int64  `json:"stamp"`
	Boot   string `json:"boot"`
	Uptime int64  `json:"uptime"`
	// Unset is the stamp since which the wall clock has not been set, or stamps have not followed it yet.
	Unset *int64 `json:"unset,omitempty"`
	Jumps []jump `json:"jumps,omitempty"` // oldest first
}

// jump is an advance of the stamps that no elapsed time explains.
type jump struct {
	Before int64 `json:"before"` // messages with stamps up to this one may be from before the jump
	By     int64 `json:"by"`
	After  int64 `json:"after"` // the stamp at which the jump was noticed
	// Unset is clockState.Unset at the time. Stamps from Unset to Before are known to be too early.
	Unset *int64 `json:"unset,omitempty"`
}

const (
	// minJump is the least difference that counts as a jump, in milliseconds.
	minJump = 1000
	// maxJumps bounds the file. Older jumps are merged, which can only lower an age.
	maxJumps = 48
	// saveEvery is how much newer than the file a message with a TTL may be, in milliseconds. A power
	// failure extends the life of the message by as much.
	saveEvery = 60_000
	// earliestSet is 2020-01-01. A clock that shows an earlier time has not been set.
	earliestSet = 1_577_836_800_000
)

// OpenClock continues the clock that is stored in a directory. It must be called before the gateway
// accepts messages.
func OpenClock(o ClockOptions) (*Clock, error) {
	if o.Uptime == nil {
		o.Uptime = machineUptime
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	c := &Clock{now: o.Now, hubTime: o.HubTime, logger: o.Logger}
	var err error
	if c.file, err = openStateFile(filepath.Join(o.Dir, "clock"), &c.state); errors.Is(err, errDamaged) {
		c.logger.Warn("the ages of the messages that wait on this gateway for the hub are lost; their time to live starts again", "err", err)
	} else if err != nil {
		return nil, err
	}
	at, stamp := o.Now()
	boot, uptime := o.Uptime()
	c.start, c.startUptime = at, uptime.Milliseconds()
	s, now := &c.state, stamp.UnixMilli()
	var elapsed int64 // since the stored reading, as far as it is known
	if boot != "" && boot == s.Boot {
		elapsed = max(0, c.startUptime-s.Uptime)
	}
	if by := now - s.Stamp - elapsed; by >= minJump {
		c.addJump(jump{Before: now - 1, By: by, After: now, Unset: s.Unset})
	}
	s.Stamp, s.Boot, s.Uptime, c.dirty = now, boot, c.startUptime, true
	c.read()
	return c, nil
}

// ExpiresIn returns how long a message has left to live, which is zero or less if the message has
// expired. It returns math.MaxInt64 for a message that never expires.
func (c *Clock) ExpiresIn(m *Message) time.Duration { return c.expiresIn(m.Accepted, m.TTL) }

// Expired reports whether a message has outlived its TTL.
func (c *Clock) Expired(m *Message) bool { return c.ExpiresIn(m) <= 0 }

func (c *Clock) expiresIn(accepted time.Time, ttl time.Duration) time.Duration {
	if ttl == 0 {
		return math.MaxInt64
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	stamp := accepted.UnixMilli()
	c.dirty = c.dirty || stamp > c.saved+saveEvery
	c.read()
	// Moving the stamp over each jump gives the stamp that the message would have by today's clock.
	// A message from before a jump is at least as old as the jump.
	moved := stamp
	for _, j := range c.state.Jumps {
		if stamp <= j.Before {
			moved = min(moved+j.By, j.After)
		}
	}
	return ttl - time.Duration(max(0, c.state.Stamp-moved))*time.Millisecond
}

// correction returns how many milliseconds must be added to the stamp of a message to get the true
// time of its acceptance. That is 0 unless the machine's clock had not been set at the time.
//
// Other jumps correct nothing, because the stamps before such a jump may have been right: a virtual
// machine that resumes also sees its clock jump.
func (c *Clock) correction(accepted time.Time) (ms int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read()
	stamp, s := accepted.UnixMilli(), &c.state
	for _, j := range s.Jumps {
		if j.Unset != nil && *j.Unset <= stamp && stamp <= j.Before {
			ms = min(ms+j.By, j.After-stamp)
		}
	}
	if s.Unset == nil || stamp < *s.Unset {
		return ms
	}
	// Stamps are still wrong. They follow a wall clock that was set only after a minute.
	at, now := c.now()
	if at.UnixMilli() < earliestSet && c.hubTime != nil {
		if t, known := c.hubTime(); known {
			at = t
		}
	}
	if at.UnixMilli() >= earliestSet {
		ms += max(0, at.UnixMilli()-now.UnixMilli())
	}
	return ms
}

// Observe reads the clocks, so that a jump is on disk before the machine can lose power. Call it
// when messages have arrived. It writes only if there is something new to record.
func (c *Clock) Observe() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read()
}

// Save records the time that has passed so far. Call it when the gateway stops.
func (c *Clock) Save() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dirty, c.retry = true, time.Time{}
	c.read()
}

// read takes a new reading, and saves the state if necessary. The lock must be held.
func (c *Clock) read() {
	at, stamp := c.now()
	s, now := &c.state, stamp.UnixMilli()
	uptime := c.startUptime + at.Sub(c.start).Milliseconds()
	if expected := s.Stamp + uptime - s.Uptime; now-expected >= minJump {
		c.addJump(jump{Before: expected + minJump/2, By: now - expected, After: now, Unset: s.Unset})
	}
	s.Stamp, s.Uptime = now, uptime
	switch wall := at.UnixMilli(); {
	case s.Unset == nil && wall < earliestSet:
		s.Unset, c.dirty = &now, true
	case s.Unset != nil && wall >= earliestSet && wall-now < minJump:
		s.Unset, c.dirty = nil, true
	}
	if !c.dirty || at.Before(c.retry) {
		return
	}
	// A jump that is not saved is found again at the next start, so a failure loses no message.
	if err := c.file.save(s); err != nil {
		c.retry = at.Add(time.Minute)
		c.logger.Warn("cannot save the ages of the messages that wait on this gateway for the hub; no message is lost, and the gateway will try again", "err", err)
		return
	}
	c.saved, c.dirty = now, false
}

func (c *Clock) addJump(j jump) {
	jumps := append(c.state.Jumps, j)
	if len(jumps) > maxJumps {
		jumps[1] = jump{Before: jumps[1].Before, By: jumps[0].By + jumps[1].By, After: jumps[1].After}
		jumps = slices.Delete(jumps, 0, 1)
	}
	c.state.Jumps, c.dirty = jumps, true
}
