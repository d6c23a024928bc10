package trial

import (
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Progress is what a trial has done since it told last.
type Progress struct {
	Result  *Result // what was written since; it is used again
	Records int     // applied so far
	Last    bool    // there is nothing more

	run *run
}

// watchEvery is after how many records a trial tells of its progress, if it has written nothing.
const watchEvery = 256

// told gives the progress to who watches, and forgets it.
func (r *run) told(last bool) error {
	if r.o.Watch == nil {
		return nil
	}
	res := r.result
	news := len(res.Refused)+len(res.Late)+len(res.Logs) > 0
	for _, rows := range res.Outputs {
		news = news || len(rows) > 0
	}
	if !news && !last && r.applied%watchEvery != 0 {
		return nil
	}
	if err := r.o.Watch(&Progress{Result: res, Records: r.applied, Last: last, run: r}); err != nil {
		return err
	}
	for topic := range res.Outputs {
		res.Outputs[topic] = nil
	}
	res.Refused, res.Late, res.Logs, r.held = nil, nil, nil, 0
	return nil
}

// Time returns where the pipeline stands, with the arrival of the newest record.
func (p *Progress) Time() (now windows.Tick, queries []*sql.Query, all []pipelines.PartitionTime) {
	add := func(name string, partition int32, c *pipelines.Core) {
		if t, ok := c.Time(p.run.o.Definition.Name, p.run.last); ok {
			all = append(all, pipelines.PartitionTime{Source: name, Partition: partition, Time: t})
		}
	}
	for _, s := range p.run.sources {
		for partition, core := range s.cores {
			add(s.name, int32(partition), core)
		}
	}
	if p.run.merging != nil {
		add("groups over several partitions", 0, p.run.merging)
	}
	return p.run.last, slices.Clone(p.run.result.queries), all
}
