package campaign

// maxMergedReasons bounds the failure reasons of a part that inherits those of several old parts.
const maxMergedReasons = 128 * MaxReasons

// Regrouping divides the rows of a settled campaign among another number of partitions. Every row keeps
// its stage, and the campaign keeps its [Summary]. Call Count for all rows, and then Place for all rows.
//
// A row's stage follows from its place and its partition's quotas. The quotas of [Apportion] would move
// rows to other stages, so each new part gets the quotas that fit the rows it receives.
type Regrouping struct {
	campaign *Campaign
	old      []Part
	// counts and placed have, for each new partition, an entry for each stage and then one for the rows
	// that are in no stage.
	counts [][]Counts
	placed [][]int64
}

// NewRegrouping takes the campaign's old parts in the order of their partitions.
func NewRegrouping(c *Campaign, old []Part, partitions int32) *Regrouping {
	g := &Regrouping{campaign: c}
	for i, p := range old {
		p.Adopt(c, int32(i)) // as Summarize does
		g.old = append(g.old, p)
	}
	for range partitions {
		g.counts = append(g.counts, make([]Counts, len(c.Stages)+1))
		g.placed = append(g.placed, make([]int64, len(c.Stages)+1))
	}
	return g
}

// indexOf returns the index of a row's stage in counts and placed.
func (g *Regrouping) indexOf(r *Row, from int32) int {
	if stage := g.old[from].StageOf(r.Place); stage > 0 {
		return min(stage-1, len(g.campaign.Stages))
	}
	return len(g.campaign.Stages)
}

// Count notes that a row moves from an old partition to a new partition.
func (g *Regrouping) Count(r *Row, from, to int32) {
	counts := &g.counts[to][g.indexOf(r, from)]
	*counts.counter(r.Status)++
	if r.Ended.After(counts.LastOutcome) {
		counts.LastOutcome = r.Ended
	}
}

// Place returns the row's place in its new partition.
func (g *Regrouping) Place(r *Row, from, to int32) int64 {
	i := g.indexOf(r, from)
	place := g.placed[to][i]
	g.placed[to][i]++
	for _, earlier := range g.counts[to][:i] {
		place += earlier.Total()
	}
	return place
}

// Result returns the campaign with its new totals, and the new parts.
func (g *Regrouping) Result() (Campaign, []Part) {
	c, parts := *g.campaign, make([]Part, len(g.counts))
	started := len(c.Totals) > 0
	c.Totals = nil
	for i, counts := range g.counts {
		p := Part{Revision: c.Revision, Status: c.Status, Stage: c.Stage, Picked: true, Stages: counts[:len(c.Stages)], Rest: counts[len(c.Stages)]}
		for _, stage := range p.Stages {
			p.Total += stage.Total()
			p.Quotas = append(p.Quotas, p.Total)
		}
		p.Total += p.Rest.Total()
		if parts[i] = p; started {
			c.Totals = append(c.Totals, p.Total)
		}
	}
	// Only the sum of the parts' failures is shown. Counting them again from the rows would change which
	// reasons fall under OtherReasons.
	for i := range g.old {
		heir := &parts[i%len(parts)]
		for _, f := range g.old[i].Failures {
			heir.Failures = addFailure(heir.Failures, f, maxMergedReasons)
		}
	}
	return c, parts
}
