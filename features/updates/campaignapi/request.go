package campaignapi

import (
	"fmt"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/duration"
)

// Request defines a campaign. Decode a body into [DefaultRequest], so that omitted fields keep
// their defaults.
type Request struct {
	Update      string  `json:"update,omitempty"` // NAME:VERSION
	Where       string  `json:"where"`
	Confirm     string  `json:"confirm,omitempty" limit:"nonempty"`
	Stages      string  `json:"stages"`
	HaltAbove   float64 `json:"haltAbovePercent"`
	Wait        string  `json:"wait"`
	InstallTime string  `json:"installTime"`
	OfferTime   string  `json:"offerTime"`
	Rate        int     `json:"rate"`
}

// DefaultRequest returns a request without an image and a condition.
func DefaultRequest() Request {
	return Request{
		Stages: campaign.DefaultStages, HaltAbove: campaign.DefaultHaltAbove, Wait: duration.Format(campaign.DefaultWait),
		InstallTime: duration.Format(campaign.DefaultInstallTime), OfferTime: duration.Format(campaign.DefaultOfferTime),
	}
}

// FieldError is a mistake in one field of a request. It wraps device.ErrArgument.
type FieldError struct {
	Field   string // the name in JSON
	Flag    string // the name on the command line
	Problem error
}

func (e *FieldError) Error() string { return e.Field + ": " + e.problem() }

// ForFlags returns the message for a user of the command line.
func (e *FieldError) ForFlags() string { return "--" + e.Flag + ": " + e.problem() }

func (e *FieldError) problem() string {
	return strings.TrimPrefix(e.Problem.Error(), device.ErrArgument.Error()+": ")
}

func (e *FieldError) Unwrap() []error { return []error{device.ErrArgument, e.Problem} }

func invalid(field, flag, format string, args ...any) error {
	return &FieldError{field, flag, fmt.Errorf(format, args...)}
}

// Definition checks the request and returns its campaign, in which the image has only a name and a
// version. A dry run needs no image. The error is a [*FieldError].
func (r *Request) Definition(dryRun bool) (c campaign.Campaign, err error) {
	c = campaign.Campaign{Condition: r.Where, Confirm: r.Confirm, HaltAbove: r.HaltAbove, Rate: r.Rate}
	if _, err := parseWhere(r.Where); err != nil {
		return c, err
	}
	if err := campaign.CheckConfirm(r.Confirm); err != nil {
		return c, &FieldError{"confirm", "confirm", err}
	}
	c.Image.Name, c.Image.Version, _ = strings.Cut(r.Update, ":")
	if (r.Update != "" || !dryRun) && (c.Image.Name == "" || c.Image.Version == "") {
		return c, invalid("update", "update", "name the image as NAME:VERSION, such as firmware:2.0; gemello update list shows the images")
	}
	if c.Stages, err = campaign.ParseStages(r.Stages); err != nil {
		return c, &FieldError{"stages", "stages", err}
	}
	for _, d := range []struct {
		field, flag, text string
		least             time.Duration
		into              *time.Duration
	}{
		{"wait", "wait", r.Wait, 0, &c.Wait},
		{"installTime", "install-time", r.InstallTime, time.Second, &c.InstallTime},
		{"offerTime", "offer-time", r.OfferTime, time.Second, &c.OfferTime},
	} {
		if *d.into, err = duration.Parse(d.text); err != nil || *d.into < d.least || *d.into > campaign.MaxDuration {
			return c, invalid(d.field, d.flag, "%.32q is not a duration from %s to %s, such as 90s, 2h or 7d",
				d.text, duration.Format(d.least), duration.Format(campaign.MaxDuration))
		}
	}
	if r.Rate < 0 {
		return c, invalid("rate", "rate", "the number of offers per second cannot be negative; use 0 for no limit")
	}
	return c, checkHaltAbove(r.HaltAbove)
}

// parseWhere returns the query that selects a campaign's devices. Unlike a job, a campaign does not
// take an empty condition to mean all devices: nobody should update a whole fleet by accident.
func parseWhere(condition string) (*query.Query, error) {
	if strings.TrimSpace(condition) == "" {
		return nil, invalid("where", "where", "a condition that selects the devices is required, such as \"tags.site = 'a'\"; use '*' for all devices")
	}
	q, err := query.ParseCondition(condition)
	if err != nil {
		return nil, &FieldError{"where", "where", err}
	}
	if q.From != query.Devices {
		return nil, invalid("where", "where", "a campaign can select only devices, not modules")
	}
	return q, nil
}

func checkHaltAbove(percent float64) error {
	if percent >= 0 && percent <= 100 {
		return nil
	}
	return invalid("haltAbovePercent", "halt-above", "%g is not a percentage from 0 to 100", percent)
}

// Resumption is the body of a request to resume a campaign.
type Resumption struct {
	HaltAbove *float64 `json:"haltAbovePercent,omitempty"` // nil keeps the limit
}

// Check returns a [*FieldError] if the limit is invalid.
func (r Resumption) Check() error {
	if r.HaltAbove == nil {
		return nil
	}
	return checkHaltAbove(*r.HaltAbove)
}
