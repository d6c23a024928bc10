package campaign

import (
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
)

// Defaults of a campaign's definition.
const (
	DefaultStages      = "5,10%,100%"
	DefaultHaltAbove   = 5
	DefaultWait        = time.Hour
	DefaultInstallTime = 2 * time.Hour
	DefaultOfferTime   = 7 * 24 * time.Hour
)

// Limits of campaigns.
const (
	MaxActive    = 100 // campaigns of a hub that have not ended
	MaxDuration  = 366 * 24 * time.Hour
	MaxCondition = 64 << 10 // bytes
)

// Errors of campaigns.
var (
	ErrExists   = errors.New("campaign already exists")
	ErrNotFound = errors.New("campaign not found")
	// ErrState means that the campaign's status or its failures do not allow the action.
	ErrState = errors.New("the campaign's state does not allow this action")
	// ErrStale means that the campaign changed after it was read. Read it and decide again.
	ErrStale = errors.New("the campaign was changed at the same time by another request; try again")
)

// stateError is an ErrState with a message that needs no prefix.
type stateError string

func (e stateError) Error() string { return string(e) }
func (stateError) Unwrap() error   { return ErrState }

func refuse(format string, args ...any) error { return stateError(fmt.Sprintf(format, args...)) }

// Status is the status of a campaign.
type Status string

// The statuses of a campaign.
const (
	Running   Status = "running"
	Paused    Status = "paused"
	Halted    Status = "halted"
	Completed Status = "completed"
	Cancelled Status = "cancelled"
)

// Ended reports whether the status is final.
func (s Status) Ended() bool { return s == Completed || s == Cancelled }

// Cause classifies the reason for a halt.
type Cause string

// The causes of a halt.
const (
	CauseFailures Cause = "failures" // more devices failed than the limit allows
	CauseHalf     Cause = "half"     // half of a stage cannot succeed
	CauseImage    Cause = "image"    // the image's file is missing
)

// Campaign offers an image in stages to the devices that a condition picks. It is stored as JSON.
type Campaign struct {
	ID          string        `json:"id"`
	Image       Image         `json:"image"`
	BaseURL     string        `json:"baseUrl"` // of the download URL in an offer
	Condition   string        `json:"condition"`
	Stages      Stages        `json:"stages"`
	HaltAbove   float64       `json:"haltAbove"` // percent of the devices that began
	Wait        time.Duration `json:"wait"`
	InstallTime time.Duration `json:"installTime"`
	OfferTime   time.Duration `json:"offerTime"`
	Rate        int           `json:"rate,omitempty"` // offers per second; 0 is unlimited
	// Confirm is a condition that a device's twin must match before its success counts. It may be empty.
	Confirm string `json:"confirm,omitempty"`
	// Group is the condition of the creator's device group, or "". See [Campaign.LimitTo] and [Campaign.Where].
	Group string `json:"group,omitempty"`

	// The devices core sets the remaining fields.

	// Revision grows with every change. Parts remember it, and ignore orders with a lower one.
	Revision int64  `json:"revision"`
	Status   Status `json:"status"`
	Cause    Cause  `json:"cause,omitempty"`
	Reason   string `json:"reason,omitempty"`
	// Stage is the current stage, counted from 1. It is 0 while the devices are being picked.
	Stage int `json:"stage"`
	// Totals has the number of picked devices in each partition, from the first stage on.
	Totals []int64 `json:"totals,omitempty"`
	// Begun has the time at which each stage up to the current one began or was passed over.
	Begun []time.Time `json:"begun,omitempty"`
	// Waived says that the operator has accepted a last stage of which less than half succeeds.
	Waived  bool      `json:"waived,omitempty"`
	Created time.Time `json:"created"`
	Ended   time.Time `json:"ended,omitzero"`
	// Settled says that the campaign has ended and has no open row. Its image is in use until then.
	Settled bool `json:"settled,omitempty"`
}

// Validate checks the definition, except for the syntax of Condition. The error wraps
// device.ErrArgument.
func (c *Campaign) Validate() error {
	if err := device.ValidID(c.ID); err != nil {
		return fmt.Errorf("invalid campaign ID: %w", err)
	}
	if _, err := ParseStages(c.Stages.String()); err != nil {
		return err
	}
	if err := CheckConfirm(c.Confirm); err != nil {
		return fmt.Errorf("%w: invalid confirmation condition: %w", device.ErrArgument, err)
	}
	var problem string
	switch {
	case c.Image.Name == "" || c.Image.Version == "":
		problem = "the campaign needs an image with a name and a version"
	case c.Where() == "":
		problem = "the campaign needs a condition that picks its devices"
	case len(c.Where()) > MaxCondition:
		problem = fmt.Sprintf("the condition has %d bytes; at most %d are allowed", len(c.Where()), MaxCondition)
	case c.Wait < 0 || c.Wait > MaxDuration:
		problem = "the wait between stages must be from 0 to 366 days"
	case c.InstallTime <= 0 || c.InstallTime > MaxDuration:
		problem = "the install time must be above 0 and at most 366 days"
	case c.OfferTime <= 0 || c.OfferTime > MaxDuration:
		problem = "the offer time must be above 0 and at most 366 days"
	case c.Rate < 0:
		problem = "the rate must not be negative"
	default:
		return checkLimit(c.HaltAbove)
	}
	return fmt.Errorf("%w: %s", device.ErrArgument, problem)
}

func checkLimit(percent float64) error {
	if percent >= 0 && percent <= 100 {
		return nil
	}
	return fmt.Errorf("%w: the failure limit is %g; it must be from 0 to 100 percent", device.ErrArgument, percent)
}

// Total returns the number of picked devices, or 0 before the first stage.
func (c *Campaign) Total() int64 { return sum(c.Totals) }

// Sizes returns how many devices have had the offer by the end of each stage.
func (c *Campaign) Sizes() []int64 { return c.Stages.Sizes(c.Total()) }

// NextStage returns the next stage that adds a device, or 0 if there is none.
func (c *Campaign) NextStage() int {
	sizes := c.Sizes()
	for i := c.Stage; i < len(sizes); i++ {
		if i == 0 || sizes[i] > sizes[i-1] {
			return i + 1
		}
	}
	return 0
}

// Over reports whether a settled campaign has been kept for longer than history.
func (c *Campaign) Over(now time.Time, history time.Duration) bool {
	return c.Settled && now.Sub(c.Ended) > history
}

// Create resets everything but the definition, and lets the campaign run.
func (c *Campaign) Create(at time.Time) {
	c.Revision, c.Created, c.Ended = 1, at, time.Time{}
	c.Stage, c.Totals, c.Begun, c.Waived, c.Settled = 0, nil, nil, false, false
	c.setStatus(Running)
}

// Salvage is Create for a campaign of which a restored backup has only parts. The campaign is cancelled
// at once, and keeps its revision, which must be above the revisions of all parts.
func (c *Campaign) Salvage(at time.Time) {
	revision := c.Revision
	c.Create(at)
	c.Revision, c.Status, c.Ended = revision, Cancelled, at
	c.Reason = "the hub was restored from a backup that contains only a part of this campaign"
}

func (c *Campaign) setStatus(s Status) { c.Status, c.Cause, c.Reason = s, "", "" }

// Step applies an action other than ActionCreate, ActionSalvage and ActionForget. The error wraps
// ErrStale, ErrState or device.ErrArgument, and the campaign is then unchanged.
func (c *Campaign) Step(action string, change Change, at time.Time) error {
	if change.Revision != 0 && change.Revision != c.Revision {
		return ErrStale
	}
	if err := c.allows(action, change); err != nil {
		return err
	}
	switch action {
	case ActionStart:
		c.Totals = change.Totals
		c.beginStage(at)
	case ActionAdvance:
		c.beginStage(at)
	case ActionNext:
		c.setStatus(Running)
		c.Waived = c.NextStage() == 0
		c.beginStage(at)
	case ActionPause:
		c.setStatus(Paused)
	case ActionResume:
		c.setStatus(Running)
		if change.HaltAbove != nil {
			c.HaltAbove = *change.HaltAbove
		}
	case ActionHalt:
		c.Status, c.Cause, c.Reason = Halted, change.Cause, change.Reason
	case ActionComplete:
		c.Status, c.Reason, c.Ended, c.Settled = Completed, change.Reason, at, true
	case ActionCancel:
		c.setStatus(Cancelled)
		c.Ended = at
	case ActionOvertake:
		c.Revision = max(c.Revision, change.Above)
	case ActionSettle:
		c.Settled = true
	default:
		return fmt.Errorf("%w: unknown campaign action %.64q", device.ErrArgument, action)
	}
	c.Revision++
	return nil
}

// allows returns an error if the campaign's status rules out the action.
func (c *Campaign) allows(action string, change Change) error {
	switch {
	case action == ActionOvertake:
	case action == ActionSettle:
		if !c.Status.Ended() {
			return refuse("campaign %s has not ended", c.ID)
		}
	case c.Status.Ended():
		return refuse("campaign %s is already %s; to update more devices, create another campaign", c.ID, c.Status)
	case action == ActionResume && change.HaltAbove != nil:
		return checkLimit(*change.HaltAbove)
	case action == ActionResume, action == ActionCancel:
	case c.Status == Halted && (action != ActionNext || c.Cause != CauseHalf):
		return refuse("campaign %s is halted (%s); resume or cancel it", c.ID, c.Reason)
	case action == ActionPause, action == ActionHalt:
	case action == ActionStart:
		if c.Stage != 0 || len(change.Totals) == 0 {
			return refuse("campaign %s has already started, or the numbers of its devices are missing", c.ID)
		}
	case c.Status == Paused:
		return refuse("campaign %s is paused; resume it first", c.ID)
	case c.Stage == 0:
		return refuse("campaign %s is still picking its devices; try again in a moment", c.ID)
	case (action == ActionNext || action == ActionAdvance) && c.Status == Running && c.NextStage() == 0:
		return refuse("campaign %s is already in its last stage", c.ID)
	}
	return nil
}

// beginStage moves to the next stage that adds a device, if there is one.
func (c *Campaign) beginStage(at time.Time) {
	for next := c.NextStage(); c.Stage < next; c.Stage++ {
		c.Begun = append(c.Begun[:len(c.Begun):len(c.Begun)], at) // copies of c keep their times
	}
}
