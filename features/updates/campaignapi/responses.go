package campaignapi

import "time"

// Campaign is a campaign with its progress.
type Campaign struct {
	ID          string  `json:"id"`
	Update      Update  `json:"update"`
	Where       string  `json:"where"`
	Confirm     string  `json:"confirm,omitempty"`
	Group       string  `json:"group,omitempty"` // the condition of the creator's group of devices
	HaltAbove   float64 `json:"haltAbovePercent"`
	Wait        string  `json:"wait"`
	InstallTime string  `json:"installTime"`
	OfferTime   string  `json:"offerTime"`
	Rate        int     `json:"rate"`

	Status     string    `json:"status"`
	Reason     string    `json:"reason,omitempty"`     // why the campaign has halted, or has completed early
	WaitingFor string    `json:"waitingFor,omitempty"` // completes the phrase "waiting for"
	Stage      int       `json:"stage"`                // from 1
	Created    time.Time `json:"created"`
	Ended      time.Time `json:"ended,omitzero"`

	Devices  int64     `json:"devices"`
	Counts   Counts    `json:"counts"`
	Stages   []Stage   `json:"stages"`
	Failures []Failure `json:"failures"` // the most frequent reason first
}

// Update identifies the image of a campaign.
type Update struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	Size    int64  `json:"size"`
	SHA256  string `json:"sha256"`
}

// Counts are the numbers of devices with each status.
type Counts struct {
	Waiting    int64 `json:"waiting"`
	Offered    int64 `json:"offered"`
	Installing int64 `json:"installing"`
	Succeeded  int64 `json:"succeeded"`
	Failed     int64 `json:"failed"`
	Unreached  int64 `json:"unreached"`
	Skipped    int64 `json:"skipped"`
	Cancelled  int64 `json:"cancelled"`
}

// Stage is one stage of a campaign with its progress.
type Stage struct {
	PlanStage
	Counts Counts `json:"counts"`
}

// Failure counts the devices that have failed for one reason.
type Failure struct {
	Reason  string `json:"reason"`
	Devices int64  `json:"devices"`
}

// Plan is the result of a dry run.
type Plan struct {
	Devices int64       `json:"devices"`
	Stages  []PlanStage `json:"stages"`
	LeftOut int64       `json:"leftOut"` // the devices beyond the last stage
}

// PlanStage is the size of one stage.
type PlanStage struct {
	Stage      int    `json:"stage"`      // from 1
	Target     string `json:"target"`     // such as "5" or "10%"
	Size       int64  `json:"size"`       // the devices that the stage adds
	Cumulative int64  `json:"cumulative"` // the devices of this stage and all earlier stages
}

// Row is the state of one device in a campaign.
type Row struct {
	DeviceID string    `json:"deviceId"`
	Status   string    `json:"status"`
	Stage    int       `json:"stage,omitempty"` // from 1; 0 for a device in no stage
	OfferID  int64     `json:"offerId,omitempty"`
	Detail   string    `json:"detail,omitempty"`
	Offered  time.Time `json:"offered,omitzero"`
	Began    time.Time `json:"began,omitzero"`
	Ended    time.Time `json:"ended,omitzero"`
}

// Offer is the latest offer to a device.
type Offer struct {
	ID       int64  `json:"id"`
	Campaign string `json:"campaign"`
	Name     string `json:"name"`
	Version  string `json:"version"`
	Status   string `json:"status"`
	Detail   string `json:"detail,omitempty"`
}

// List is the response that lists campaigns.
type List struct {
	Campaigns []Campaign `json:"campaigns"`
}
