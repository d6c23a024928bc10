package pipelines

import "time"

// rareRows finds the rows that a pipeline writes after a silence, such as alarms. The host commits
// those at once. Each pipeline has its own silence, so that a chatty pipeline does not delay the
// alarms of another one. What a pipeline sends to the shuffle topic counts as its rows.
//
// Nothing here changes a row, so nothing is saved or journaled. Lanes are behind anyway, and nobody
// asks their cores.
type rareRows struct {
	now, silence time.Duration
	found        bool        // since the last Take
	senders      []*pipeline // of partials
}

// TimeRows says that the following rows are written at now, by any monotonic clock that is not
// negative. A row is rare if its pipeline has written none for the time of silence.
func (c *Core) TimeRows(now, silence time.Duration) { c.rare.now, c.rare.silence = now, silence }

// HasRareRows reports whether the next Take would return a rare row.
func (c *Core) HasRareRows() bool {
	// A merged window waits for the watermarks of all partitions, also of those without partials.
	for _, p := range c.rare.senders {
		if !c.rested && !p.suspended && p.passed(p.timeline.Watermark(nil)) > p.told {
			p.wrote()
		}
	}
	return c.rare.found
}

// wrote notes that the pipeline has output for the next commit.
func (p *pipeline) wrote() {
	r := &p.core.rare
	r.found = r.found || r.now >= p.rareFrom
	p.rareFrom = r.now + r.silence
}

// listSenders finds the pipelines that send partials.
func (c *Core) listSenders() {
	c.rare.senders = nil
	for _, p := range c.pipes {
		if p.sender != nil && p.segment.partials {
			c.rare.senders = append(c.rare.senders, p)
		}
	}
}
