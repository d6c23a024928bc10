package pipelines

import "github.com/gemello/gemello/windows"

// pace notices when the idle clock of a partition does not keep real time, which means that old
// records are being written to the partition. Live records and silence both keep real time.
type pace struct {
	known  bool
	behind windows.Tick // how far the idle clock trailed the wall clock at the last jump
	jumped windows.Tick // wall clock at the last jump
}

// leastJump is how far an idle clock must depart from real time to count as jumping.
const leastJump = windows.Second

// note takes a reading of the idle clock and the wall clock.
func (p *pace) note(idle, wall windows.Tick) {
	if behind := wall - idle; !p.known || max(behind-p.behind, p.behind-behind) > leastJump {
		*p = pace{true, behind, wall}
	}
}

// backfilling reports whether the idle clock has jumped within the last settleTime.
func (p *pace) backfilling(wall windows.Tick) bool { return p.known && wall-p.jumped < settleTime }

// Progress holds what the cores of one source have committed, whichever nodes run them. The zero
// value is empty. It is not safe for concurrent use.
type Progress struct{ cores map[int32]*committed }

// committed is the newest checkpoint of the core of one partition.
type committed struct {
	pace
	idle, wall windows.Tick            // both clocks at the commit
	watermarks map[string]windows.Tick // by id of the pipeline
}

// Note takes a checkpoint of the core of a partition: the partition's idle clock (Unset before the
// first record) and the wall clock at the commit, and the clocks of the pipelines.
func (p *Progress) Note(partition int32, idle, wall windows.Tick, clocks []Clock) {
	c := p.cores[partition]
	if c == nil {
		if p.cores == nil {
			p.cores = map[int32]*committed{}
		}
		c = &committed{watermarks: map[string]windows.Tick{}}
		p.cores[partition] = c
	}
	if c.idle, c.wall = idle, wall; idle != windows.Unset {
		c.note(idle, wall)
	}
	clear(c.watermarks)
	for i := range clocks {
		if at := &clocks[i]; !at.Suspended && at.Clocks.Watermark != windows.Unset {
			c.watermarks[at.ID] = at.Clocks.Watermark
		}
	}
}

// Lead is how far the senders of one query have come, on all partitions of its sources.
type Lead struct {
	newest      windows.Tick // greatest watermark
	backfilling windows.Tick // least watermark of partitions that are being backfilled; Unlimited: none is
	idle        windows.Tick // greatest idle clock
	jumped      windows.Tick // wall clock at the last jump of any idle clock
}

// AddTo adds to l how far the pipeline with an id has come on all partitions, as of wall.
func (p *Progress) AddTo(l *Lead, id string, wall windows.Tick) {
	for _, c := range p.cores {
		w, ok := c.watermarks[id]
		if !ok {
			continue
		}
		l.newest, l.jumped = max(l.newest, w), max(l.jumped, c.jumped)
		l.idle = max(l.idle, max(c.idle, w)+max(0, wall-c.wall))
		if c.backfilling(wall) {
			l.backfilling = min(l.backfilling, w)
		}
	}
}

// watermark is how far a silent partition must come so that it holds up no window. It need not
// pass a partition that is being backfilled, for which the windows wait anyway.
func (l *Lead) watermark() windows.Tick { return min(l.newest, l.backfilling) }
