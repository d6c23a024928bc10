package definition

import (
	"cmp"
	"time"
)

// Retry is a request to deliver a sink's dead letters again, with its result.
type Retry struct {
	ID       string    `json:"id"`
	Started  time.Time `json:"started"`
	Finished time.Time `json:"finished,omitzero"`
	RetryCounts
}

// Running returns the ID of a retry that has not finished, and otherwise "". r may be nil.
func (r *Retry) Running() string {
	if r == nil || !r.Finished.IsZero() {
		return ""
	}
	return r.ID
}

// RetryCounts tell what has become of the dead letters in a retry.
type RetryCounts struct {
	Delivered int64  `json:"delivered"`
	Skipped   int64  `json:"skipped"` // because of a newer row or a quiet time
	Rejected  int64  `json:"rejected"`
	Expired   int64  `json:"expired"`         // the topic no longer has the record
	Cause     string `json:"cause,omitempty"` // of one of the rejections
}

// Add adds other to c.
func (c *RetryCounts) Add(other RetryCounts) {
	c.Delivered += other.Delivered
	c.Skipped += other.Skipped
	c.Rejected += other.Rejected
	c.Expired += other.Expired
	c.Cause = cmp.Or(c.Cause, other.Cause)
}
