package campaign

import "time"

// RowStatus is the status of one device in a campaign.
type RowStatus string

// The statuses of a row.
const (
	RowWaiting    RowStatus = "waiting"
	RowOffered    RowStatus = "offered"
	RowInstalling RowStatus = "installing"
	RowSucceeded  RowStatus = "succeeded"
	RowFailed     RowStatus = "failed"
	RowUnreached  RowStatus = "unreached"
	RowSkipped    RowStatus = "skipped"
	RowCancelled  RowStatus = "cancelled"
)

// RowStatuses returns all statuses of a row.
func RowStatuses() []RowStatus {
	return []RowStatus{RowWaiting, RowOffered, RowInstalling, RowSucceeded, RowFailed, RowUnreached, RowSkipped, RowCancelled}
}

// Open reports whether the device has an offer without an outcome.
func (s RowStatus) Open() bool { return s == RowOffered || s == RowInstalling }

// Ended reports whether the status is final.
func (s RowStatus) Ended() bool { return s != RowWaiting && !s.Open() }

// Row is one device of a campaign. It is stored as JSON, without Device and Stage.
type Row struct {
	Device string `json:"device,omitempty"`
	// Stage is counted from 1. It is 0 for a device that is in no stage.
	Stage int `json:"stage,omitempty"`
	// Place is the row's position among the rows of its partition. It determines the stage.
	Place   int64     `json:"place"`
	Status  RowStatus `json:"status"`
	OfferID int64     `json:"offerId,omitempty"` // of the latest offer
	Offers  int       `json:"offers,omitempty"`  // above 1 only if a halt withdrew an offer
	Offered time.Time `json:"offered,omitzero"`
	Began   time.Time `json:"began,omitzero"`
	Ended   time.Time `json:"ended,omitzero"`
	// Detail is the device's own text, or the hub's reason for the status.
	Detail string `json:"detail,omitempty"`
	// Confirming says that an installing device has reported success, but that its twin does not match
	// Campaign.Confirm yet.
	Confirming bool `json:"confirming,omitempty"`
}

// Deadline returns the time at which an open row times out, and the zero time for other rows.
func (r *Row) Deadline(c *Campaign) time.Time {
	switch r.Status {
	case RowOffered:
		return r.Offered.Add(c.OfferTime)
	case RowInstalling:
		return r.Began.Add(c.InstallTime)
	default:
		return time.Time{}
	}
}

// Counts counts rows by status.
type Counts struct {
	Waiting    int64 `json:"waiting,omitempty"`
	Offered    int64 `json:"offered,omitempty"`
	Installing int64 `json:"installing,omitempty"`
	Succeeded  int64 `json:"succeeded,omitempty"`
	Failed     int64 `json:"failed,omitempty"`
	Unreached  int64 `json:"unreached,omitempty"`
	Skipped    int64 `json:"skipped,omitempty"`
	Cancelled  int64 `json:"cancelled,omitempty"`
	// LastOutcome is the latest time at which one of the rows ended.
	LastOutcome time.Time `json:"lastOutcome,omitzero"`
}

func (c *Counts) counter(s RowStatus) *int64 {
	switch s {
	case RowOffered:
		return &c.Offered
	case RowInstalling:
		return &c.Installing
	case RowSucceeded:
		return &c.Succeeded
	case RowFailed:
		return &c.Failed
	case RowUnreached:
		return &c.Unreached
	case RowSkipped:
		return &c.Skipped
	case RowCancelled:
		return &c.Cancelled
	default:
		return &c.Waiting
	}
}

// Of returns the number of rows with a status.
func (c Counts) Of(s RowStatus) int64 { return *c.counter(s) }

// Total returns the number of rows.
func (c Counts) Total() int64 {
	return c.Waiting + c.Offered + c.Began() + c.Unreached + c.Skipped + c.Cancelled
}

// Began returns the number of devices that are installing, have succeeded or have failed.
func (c Counts) Began() int64 { return c.Installing + c.Succeeded + c.Failed }

// Open returns the number of offers without an outcome.
func (c Counts) Open() int64 { return c.Offered + c.Installing }

// Half returns how many devices of a stage must succeed before the next stage begins.
func (c Counts) Half() int64 { return max(1, (c.Total()-c.Unreached-c.Skipped+1)/2) }

// Plus returns the sum of two counts.
func (c Counts) Plus(o Counts) Counts {
	for _, s := range RowStatuses() {
		*c.counter(s) += o.Of(s)
	}
	if o.LastOutcome.After(c.LastOutcome) {
		c.LastOutcome = o.LastOutcome
	}
	return c
}
