package tracker

import (
	"time"

	"github.com/gemello/gemello/windows"
)

const (
	// leastGrace is how long devices may take to reconnect after even the shortest outage.
	leastGrace = time.Hour
	// maxOutages is how many outages the tracker remembers. Older ones matter only while the engine is behind.
	maxOutages = 16
)

// Outage says that the hub may not have received messages between two times; from is windows.Unset if it
// is unknown. A device that sends regularly may have lost one message and then needs up to its whole
// period for the next. So whatever concludes something from a lack of messages waits for the length of the
// outage plus an hour, or for its own time if that is shorter. That goes for the alarms about silence and
// missing data, and for the timers that clear alarms.
func (t *Tracker) Outage(from, to windows.Tick) {
	o := windows.Span{After: from, Until: to}
	t.outages = append(t.outages[max(0, len(t.outages)+1-maxOutages):], o)
	for _, r := range t.sorted {
		if r.silent > 0 {
			r.graceUntil = max(r.graceUntil, graceAfter(o, r.silent))
			r.nextScan = r.earliestSilence()
		}
		for _, e := range r.entries {
			if e.holds() {
				t.schedule(e) // the order does not matter, because timers have a total order
			}
		}
		t.saveRule(r)
	}
}

// graceAfter returns the time until which something waits after an outage, given its own time.
func graceAfter(outage windows.Span, own windows.Tick) windows.Tick {
	if outage.After == windows.Unset { // its length is unknown
		return outage.Until + own
	}

	length := max(0, outage.Until-outage.After)
	return outage.Until + min(own, length+windows.Ticks(leastGrace))
}

// outages are the newest outages, in the order of time. They are not merged, because each has its own grace.
type outages []windows.Span

// end returns when a timer of some length ends that would end at a time if the hub had always been listening.
func (list outages) end(at, span windows.Tick) windows.Tick {
	for _, o := range list {
		if at > o.After {
			at = max(at, graceAfter(o, span))
		}
	}
	return at
}

// newest returns the end of the newest outage, or windows.Unset.
func (list outages) newest() windows.Tick {
	if len(list) == 0 {
		return windows.Unset
	}
	return list[len(list)-1].Until
}

// adaptGrace gives a new version of a rule the grace that fits its time. What is left of the grace of an
// earlier, longer outage stays.
func (t *Tracker) adaptGrace(r *Rule) {
	if n := len(t.outages); n > 0 && r.silent > 0 {
		o := t.outages[n-1]
		r.graceUntil = max(graceAfter(o, r.silent), min(r.graceUntil, o.Until+r.silent))
		r.nextScan = r.earliestSilence()
	}
}
