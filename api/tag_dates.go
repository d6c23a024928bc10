package api

import (
	"time"

	"github.com/gemello/gemello/device"
)

// tagDates is the period of a backdated patch. It is zero for any other change.
type tagDates struct {
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
}

// datesOf returns the period in the headers of a record of the device log.
func datesOf(r *TopicRecord) tagDates {
	return tagDates{device.ParseDate(recordHeader(r, device.HeaderSince)), device.ParseDate(recordHeader(r, device.HeaderUntil))}
}
