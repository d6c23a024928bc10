package api

import (
	"strconv"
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
	timeOf := func(header string) time.Time {
		ms, err := strconv.ParseInt(recordHeader(r, header), 10, 64)
		if err != nil {
			return time.Time{}
		}
		return time.UnixMilli(ms).UTC()
	}
	return tagDates{timeOf(device.HeaderSince), timeOf(device.HeaderUntil)}
}
