package placement

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Member is a live process of the hub.
type Member struct {
	Process string // its name among all that ever ran
	Node    string // its data directory, by which it has its rank
	Zone    string
	Weight  int  // of its claims; 0: it takes no partition
	Leaving bool // it hands over what it has, and ends
	Full    bool // its disk is full: it takes what nobody else can
	NoLog   bool // it says that the log does not answer
}

// NodeOf returns the name of a process's node.
func NodeOf(process string) string {
	if i := strings.LastIndexByte(process, '-'); i >= 0 {
		return process[:i]
	}
	return process
}

// Commit is a committed checkpoint of the devices core of a partition.
type Commit struct {
	Process  string // that wrote it
	Node     string // of that process
	Offset   int64  // of its record
	Released bool   // the owner gives the partition up
}

// Times that the rules go by.
const (
	// Silence is how long an owner that has left the members may go without a commit. An owner
	// answers nothing any more when its last commit began as long ago.
	Silence = 2 * time.Second
	// Standstill is how long an owner may that is a member, or whose reports still arrive.
	Standstill = 10 * time.Second
	// turn is how long each member leaves a partition to those before it in rank.
	turn = 5 * time.Second
	// steady is how long the members must have been the same before partitions move to
	// where they belong.
	steady = 30 * time.Second
	// maxBackOff is the longest time for which a process does not ask for a partition that it
	// lost by standing still. The first loss costs steady, and each further one twice as much as
	// the one before, unless forgiveAfter lies between them.
	maxBackOff   = 10 * time.Minute
	forgiveAfter = 2 * maxBackOff
	// askAgain is the time between two requests for one partition, and askSoon that after an
	// owner that was busy with others.
	askAgain = 5 * time.Second
	askSoon  = 500 * time.Millisecond
	// leaveCold is how long a partition stays with an owner that leaves while there is no
	// warm copy of it.
	leaveCold = 5 * time.Second
	// quiet is how long after the loss of a member no further copy is begun.
	quiet = 5 * time.Second
	// maxMoves is how many partitions a process asks for at a time.
	maxMoves = 2
	// gap is the longest time without a word of the log for which it counts as working.
	gap = 3 * time.Second
)

// Table is what one process knows of members and owners. It is for one goroutine.
//
// # When a partition is taken
//
//  1. It is free when it has never had an owner, when the owner has released it, or when
//     the owner commits nothing any more: for Silence if it has left the members, or
//     for Standstill although it is one. Only the time counts in which the log has
//     answered this process: while it answers nobody, nobody commits.
//  2. A free partition goes to the first of its candidates at once. Each further one waits
//     for a turn longer, in case the first is gone and not yet missed. Who takes it tells the
//     others ([Table.TakenBy]), since its first checkpoint can take a while.
//  3. A partition with an owner moves to its first candidate when the members have not
//     changed for a while, or at once when the owner is leaving: the candidate asks, and
//     the owner releases. The candidate has a warm copy by then, for which an owner that
//     leaves waits only a moment.
//
// # Example
//
// Nodes a, b and c are ranked in this order for partition 3, and a, which owns it, dies at
// 10.0 s; its last commit was at 9.5 s. The others miss it at 11.2 s. The partition is free
// at 11.5 s, and b takes it. Had b died as well, c would take it at 16.5 s. Had a only
// been cut off from b and c, its commits would go on, and b would wait until a steps aside
// and releases the partition (see cut).
//
// Why not a lock or an election: its lease would have to be shorter than what a process
// may stand still, or be checked by every write. The log checks every write already.
type Table struct {
	self     Member
	standbys int
	members  []Member
	changed  time.Duration            // when the members last did
	left     map[string]departure     // who was a member, by process
	leaving  map[string]time.Duration // since when members are, by process
	works    time.Duration            // since when the log has answered without a gap
	answered time.Duration            // when it last did
	reports  map[string]*heard        // by process
	echoes   time.Duration            // since when this process has read its own reports without a gap
	slack    time.Duration            // see SetFailureTimeout
	cut      cut
	arranged bool // home and heirs of the parts are up to date
	parts    []part
}

type departure struct {
	at   time.Duration
	zone string
}

// part is what is known of one partition.
type part struct {
	owner, node string // of the newest commit, "" when there was none
	claim       int64  // offset of the owner's first checkpoint that this process has seen
	newest      int64  // that of its newest one
	released    bool
	last        time.Duration // when the newest commit was seen

	home  string   // process that should own it; "": the first in rank
	heirs []string // processes that keep its copies, the next owner first

	taker string        // process that says it is about to have it, "" if none does
	takes time.Duration // when it said so

	taken     bool          // this process runs it, or is about to
	invited   bool          // its owner has asked this process to take it
	copied    bool          // this process keeps a warm copy of it
	notBefore time.Duration // this process doesn't ask for it sooner
	asked     time.Duration // when it last did
	lostAt    time.Duration // when this process last lost it by standing still
	backOff   time.Duration // what that loss cost; 0: there was none
}

// NewTable returns a table of a hub whose only known member is this process. standbys is
// how many warm copies each partition has.
func NewTable(self Member, partitions int32, standbys int, now time.Duration) *Table {
	t := &Table{self: self, standbys: standbys, members: []Member{self}, changed: now, works: now, answered: now,
		left: map[string]departure{}, leaving: map[string]time.Duration{}, reports: map[string]*heard{}, parts: make([]part, partitions)}
	for i := range t.parts {
		t.parts[i].last, t.parts[i].asked = now, now-askAgain
	}
	return t
}

// SetFailureTimeout sets how long a live process may be silent. The amount by which the timeout
// exceeds gap is added to every wait that judges a live process: for its reports, its commits, its
// access to the log, and a cut. The waits for a process that has left the members stay the same, so
// stalls do not delay the failover after a crash.
func (t *Table) SetFailureTimeout(timeout time.Duration) { t.slack = max(0, timeout-gap) }

// Answered says that the log has answered this process.
func (t *Table) Answered(now time.Duration) {
	if now-t.answered > gap {
		t.works = now
	}
	t.answered = now
}

// SetMembers replaces the members; this process is always one.
func (t *Table) SetMembers(list []Member, now time.Duration) {
	for _, old := range t.members {
		if !slices.ContainsFunc(list, func(m Member) bool { return m.Process == old.Process }) {
			t.left[old.Process] = departure{now, old.Zone}
		}
	}
	for _, m := range list {
		if _, known := t.leaving[m.Process]; m.Leaving && !known {
			t.leaving[m.Process] = now
		}
		if t.reports[m.Process] == nil {
			t.reports[m.Process] = &heard{at: now}
		}
	}
	t.members = slices.Clone(list)
	if i := slices.IndexFunc(list, func(m Member) bool { return m.Process == t.self.Process }); i >= 0 {
		t.self = list[i]
	} else {
		t.members = append(t.members, t.self)
	}
	for process, d := range t.left {
		if t.member(process) != nil || now-d.at > time.Hour {
			delete(t.left, process)
		}
	}
	maps.DeleteFunc(t.leaving, func(process string, _ time.Duration) bool { return t.member(process) == nil })
	t.membersChanged(now)
}

// membersChanged notes that other processes may take partitions than before.
func (t *Table) membersChanged(now time.Duration) { t.changed, t.arranged = now, false }

func (t *Table) member(process string) *Member {
	for i := range t.members {
		if t.members[i].Process == process {
			return &t.members[i]
		}
	}
	return nil
}

// Committed notes a commit. moved says that the partition has another owner now, lost that
// this process had it or was about to.
func (t *Table) Committed(p int32, c Commit, now time.Duration) (moved, lost bool) {
	at := &t.parts[p]
	moved = at.owner != c.Process
	if lost = moved && at.taken && c.Process != t.self.Process; lost {
		at.taken = false
		if at.owner == t.self.Process {
			if now-at.lostAt > forgiveAfter {
				at.backOff = 0
			}
			at.backOff = min(max(steady, 2*at.backOff), maxBackOff)
			at.lostAt, at.notBefore = now, now+at.backOff
		}
	}
	if moved {
		at.taker, t.arranged = "", false
		at.owner, at.node, at.claim = c.Process, c.Node, c.Offset
	}
	at.released, at.last, at.newest = c.Released, now, c.Offset
	return moved, lost
}

// Owner returns who has a partition and since which checkpoint; "" while nobody has.
func (t *Table) Owner(p int32) (process string, claim int64) {
	if at := &t.parts[p]; !at.released {
		return at.owner, at.claim
	}
	return "", t.parts[p].claim
}

// Taken reports whether this process runs a partition or is about to.
func (t *Table) Taken(p int32) bool { return t.parts[p].taken }

// Refused notes that the owner of a partition, which this process has asked for, is busy.
func (t *Table) Refused(p int32, now time.Duration) { t.parts[p].asked = now - askAgain + askSoon }

// Released notes that this process runs a partition no more.
func (t *Table) Released(p int32) { t.parts[p].taken = false }

// Outdated reports whether a process that says it has a partition since a checkpoint has lost
// it. One that this table doesn't know as the owner may have it since a moment ago.
func (t *Table) Outdated(p int32, process string, claim int64) bool {
	at := &t.parts[p]
	return process != at.owner && claim <= at.newest
}

// Namesakes returns the other members that have this node's name.
func (t *Table) Namesakes() []string {
	var list []string
	for _, m := range t.members {
		if m.Node == t.self.Node && m.Process != t.self.Process {
			list = append(list, m.Process)
		}
	}
	return list
}

// Live reports whether a process is a member.
func (t *Table) Live(process string) bool { return t.member(process) != nil }

// Works reports whether the log has answered lately.
func (t *Table) Works(now time.Duration) bool { return now-t.answered <= gap+t.slack }

// Silent reports whether it is time to ask the log for an answer.
func (t *Table) Silent(now time.Duration) bool { return now-t.answered > gap/4 }

// TakesAny reports whether this process runs any partition or is about to.
func (t *Table) TakesAny() bool {
	return slices.ContainsFunc(t.parts, func(p part) bool { return p.taken })
}
