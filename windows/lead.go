package windows

// MaxLead is how far an event time may be ahead of its arrival and still advance a shared watermark.
const MaxLead = Second

// Leads says what an event time that is ahead of its arrival does to a shared watermark
// (semantics 2.6). With the zero value, such a time advances the watermark like any other.
//
// A record keeps its time either way. To the stages, a record that has not advanced the watermark
// looks like any record under a long out-of-order tolerance, so they need no rule of their own.
//
// Why a large lead does not even advance the watermark to the arrival time: the punctual records
// that are still on their way would then be out of order.
type Leads struct {
	// Limited lets a lead of up to MaxLead count as the arrival time, and ignores a larger lead.
	Limited bool
	// From is the watermark from which the limit applies, or Unset. A query that takes over from a
	// query without the limit must move the same records past the switch time. Otherwise each query
	// would leave those records to the other.
	From Tick
}

// limitedWatermark returns the watermark that follows from a record whose event time e is ahead of
// its arrival a, and that has got the time ts.
func (p *Policy) limitedWatermark(e, a, ts Tick) Tick {
	w := min(ts-p.OutOfOrder, p.Leads.From)
	if e-a <= MaxLead {
		w = max(w, a-p.OutOfOrder)
	}
	return w
}
