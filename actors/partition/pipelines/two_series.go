package pipelines

import (
	"strconv"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/twoseries"
	"github.com/gemello/gemello/windows"
)

// seriesWatch looks for fields with two series in some of the messages of each minute. It only causes remarks,
// so it is not part of the core's state.
type seriesWatch struct {
	check  twoseries.Check
	quota  twoseries.Quota
	minute windows.Tick // of the quota

	// The current message.
	hasTopic bool
	admitted bool // the quota has room for the message
	event    twoseries.Event
	text     []byte // of the current event
}

// watchEvent reports whether the pipelines inspect the current event, which has a topic or is part of a batch.
func (c *Core) watchEvent(r *partition.Record) bool {
	w := &c.series
	if r.Event <= 1 {
		if minute := r.Arrival / windows.Minute; minute > w.minute {
			w.quota, w.minute = twoseries.Quota{}, minute
		}
		w.admitted = c.o.FromDevices && !c.suppressed && w.quota.Take(c.envelope.DeviceID)
	}

	if w.admitted {
		topic := device.Bag(partition.Text(r.Header(device.HeaderBag))).Topic()
		w.event = twoseries.EventOf(&c.envelope, r.Offset, topic, w.text)
	}
	return w.admitted
}

// planSeries prepares the leaves of a pipeline for the check.
func (p *pipeline) planSeries(root *sql.Query) {
	uses := sql.KeyUsesOf([]*sql.Query{root})
	for i, n := range p.nodes {
		if n.query.IsLeaf() {
			n.series, n.seriesScope = twoseries.NewReader(n.query, uses), twoseries.Scope(p.def.Name, strconv.Itoa(p.selectAt)+" "+strconv.Itoa(i))
		}
	}
}

// inspectSeries gives the check an event that has passed the WHERE of the current leaf.
func (p *pipeline) inspectSeries() {
	n := p.node
	if n.series == nil {
		return
	}

	w := &p.core.series
	if finding, found := w.check.Inspect(n.series, n.seriesScope, p.env, &w.event); found {
		p.noteRecord(finding)
	}
}
