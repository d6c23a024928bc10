package placement

import (
	"slices"
	"testing"
	"time"
)

const tick = 100 * time.Millisecond

// world runs the tables of several processes against one log and a network that can be cut.
type world struct {
	t         *testing.T
	now       time.Duration
	offset    int64
	processes []*process
	broken    map[[2]int]bool // links, by the positions of their ends, the lower first
	newest    []Commit        // by partition

	moves  int // partitions that got another owner
	fences int // partitions that were taken from a process that was committing
	turns  int // times that a process stepped aside or came back
}

type process struct {
	Member
	table       *Table
	dead, noLog bool
	aside       bool
	view        []Member
	backlog     []func() // what was written to the log and is not read yet
	runs        map[int32]bool
	copies      map[int32]bool
}

// newWorld starts one node after the other and waits until the partitions are at rest.
func newWorld(t *testing.T, partitions int32, members ...Member) *world {
	w := &world{t: t, broken: map[[2]int]bool{}, newest: make([]Commit, partitions)}
	for _, m := range members {
		w.start(m)
		w.run(time.Second)
	}
	w.run(time.Minute)
	w.moves = 0
	return w
}

func reporting(nodes ...string) []Member {
	var list []Member
	for _, node := range nodes {
		list = append(list, Member{Process: node + "-1", Node: node, Weight: 1})
	}
	return list
}

func (w *world) start(m Member) {
	p := &process{Member: m, table: NewTable(m, int32(len(w.newest)), 1, w.now), runs: map[int32]bool{}, copies: map[int32]bool{}}
	for partition, c := range w.newest {
		if c.Process != "" {
			p.table.Committed(int32(partition), c, w.now)
		}
	}
	w.processes = append(w.processes, p)
}

func (w *world) cut(i, j int) { w.broken[[2]int{min(i, j), max(i, j)}] = true }

func (w *world) linked(i, j int) bool {
	return i != j && !w.processes[i].dead && !w.processes[j].dead && !w.broken[[2]int{min(i, j), max(i, j)}]
}

// sees reports whether gossip keeps j in the view of i: one process between them is enough.
func (w *world) sees(i, j int) bool {
	for k := range w.processes {
		if w.linked(i, k) && w.linked(k, j) {
			return true
		}
	}
	return i == j || w.linked(i, j)
}

func (w *world) write(read func(p *process)) {
	for _, p := range w.processes {
		if !p.dead {
			p.backlog = append(p.backlog, func() { read(p) })
		}
	}
}

func (w *world) commit(by *process, partition int32, released bool) {
	w.offset++
	c := Commit{Process: by.Process, Node: by.Node, Offset: w.offset, Released: released}
	if w.newest[partition].Process != by.Process {
		w.moves++
	}
	w.newest[partition] = c
	w.write(func(p *process) { p.table.Committed(partition, c, w.now) })
}

func (w *world) release(p *process, partition int32) {
	if p.runs[partition] && !p.noLog {
		w.commit(p, partition, true)
	}
	delete(p.runs, partition)
	p.table.Released(partition)
}

func (w *world) take(by *process, partition int32) {
	for _, p := range w.processes {
		if p != by && p.runs[partition] && !p.dead && !p.noLog {
			w.fences++
		}
		delete(p.runs, partition)
	}
	by.runs[partition] = true
	w.commit(by, partition, false)
}

func (w *world) run(d time.Duration) {
	for end := w.now + d; w.now < end; w.now += tick {
		for i, p := range w.processes {
			if !p.dead {
				w.step(i, p)
			}
		}
	}
}

// step does for one process what package actors does.
func (w *world) step(i int, p *process) {
	var view []Member
	var linked []string
	for j, other := range w.processes {
		if w.sees(i, j) {
			view = append(view, other.Member)
		}
		if w.linked(i, j) {
			linked = append(linked, other.Process)
		}
	}
	if !slices.Equal(view, p.view) {
		p.view = view
		p.table.SetMembers(view, w.now)
	}
	if !p.noLog {
		p.table.Answered(w.now)
		for _, read := range p.backlog {
			read()
		}
		p.backlog = nil
	}
	if !p.noLog && int(w.now/tick)%10 == i {
		r := p.table.Report(linked)
		w.write(func(p *process) { p.table.Reported(r, w.now) })
		for partition := range int32(len(w.newest)) {
			if p.runs[partition] {
				w.commit(p, partition, false)
			}
		}
	}
	p.NoLog = !p.table.Works(w.now)
	for _, s := range p.table.Steps(w.now, func(partition int32) bool { return p.copies[partition] }) {
		owner := slices.IndexFunc(w.processes, func(o *process) bool { return o.Process == s.AskFrom })
		if owner < 0 && !p.noLog {
			w.take(p, s.Partition)
		} else if owner >= 0 && w.linked(i, owner) {
			w.release(w.processes[owner], s.Partition)
		}
	}
	_, aside := p.table.Aside()
	if aside != p.aside {
		p.aside = aside
		w.turns++
	}
	for partition := range int32(len(w.newest)) {
		p.copies[partition] = p.table.KeepsCopy(partition, w.now)
		if aside && p.table.Taken(partition) {
			w.release(p, partition)
		}
	}
}

// owned returns how many partitions each process runs.
func (w *world) owned() (counts []int) {
	for _, p := range w.processes {
		counts = append(counts, len(p.runs))
	}
	return counts
}

// aside returns the nodes that have stepped aside, joined.
func (w *world) aside() (nodes string) {
	for _, p := range w.processes {
		if p.aside && !p.dead {
			nodes += p.Node
		}
	}
	return nodes
}

// unserved returns the first partition that some serving process cannot reach, or -1.
func (w *world) unserved() int {
	for partition := range int32(len(w.newest)) {
		owner := slices.IndexFunc(w.processes, func(p *process) bool { return p.runs[partition] && !p.dead && !p.noLog })
		for i, p := range w.processes {
			if owner < 0 || !p.dead && !p.aside && i != owner && !w.linked(i, owner) {
				return int(partition)
			}
		}
	}
	return -1
}

func (w *world) wantServed(aside string) {
	w.t.Helper()
	if got := w.aside(); got != aside || w.unserved() >= 0 || w.fences > 0 {
		w.t.Fatalf("at %s: %q stepped aside, want %q; owned %v; first partition out of reach %d; %d fences", w.now, got, aside, w.owned(), w.unserved(), w.fences)
	}
}

func (w *world) wantOwned(sorted ...int) {
	w.t.Helper()
	if got := slices.Sorted(slices.Values(w.owned())); !slices.Equal(got, sorted) {
		w.t.Fatalf("at %s the processes own %v, want %v in any order", w.now, w.owned(), sorted)
	}
}
