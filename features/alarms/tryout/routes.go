package tryout

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/users"
)

// Devices lists the devices, from any node of a cluster.
type Devices interface {
	// Documents returns the devices and modules of a partition that follow after, in order.
	Documents(ctx context.Context, partition int32, after device.Ref, limit int) ([]device.Document, error)
	Partitions() int32
}

// Options configure the route. All but Latest and GatewayOf are required.
type Options struct {
	Past    pastsql.Service
	Devices Devices
	Latest  Latest
	// GatewayOf returns the device that speaks for a sensor, or "".
	GatewayOf func(deviceID string) string
	// Endless returns the context of a call that may last as long as its client waits.
	Endless func(*rest.Call) (context.Context, context.CancelFunc)
}

// Request is the body of a call. The rule needs no name.
type Request struct {
	Rule alarm.Rule       `json:"rule"`
	From pastsql.TimeText `json:"from,omitempty"`
	To   pastsql.TimeText `json:"to,omitempty"`
}

// Response says what a rule would have done.
type Response struct {
	// From is when the rule was taken to be applied, and To is the end of the range.
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	// Records counts the messages or rows that were read.
	Records int64 `json:"records"`
	// Events are the earliest events. Truncated says that there were more.
	Events    []alarm.Event `json:"events"`
	Truncated bool          `json:"truncated"`
	// Raised and Cleared count all events, and Active counts the alarms that were active at the end.
	Raised   int      `json:"raised"`
	Cleared  int      `json:"cleared"`
	Active   int      `json:"active"`
	Warnings []string `json:"warnings"`
}

// unnamed is the name of a rule that has none.
const unnamed = "rule"

// Routes returns the route POST alarms/try.
func Routes(o Options) []rest.Route {
	return []rest.Route{{Method: http.MethodPost, Path: "alarms/try", Name: "try_alarm_rule", Right: users.ReadHub, Handle: o.try}}
}

// try answers a call, whose context bounds only the wait for a place.
func (o Options) try(ctx context.Context, c *rest.Call) error {
	var request Request
	if err := alarmapi.Decode(c, &request); err != nil {
		return err
	}
	request.Rule.Name = cmp.Or(request.Rule.Name, unnamed)
	now := o.Past.Now()
	span, err := pastsql.ParseRange(string(request.From), string(request.To), now)
	if err != nil {
		return err
	}
	span.Span = span.WithToMillis(min(span.ToMillis(), now.UnixMilli()+1)) // every device is silent in the future
	span.Span = span.WithFromMillis(min(span.FromMillis(), span.ToMillis()))
	place, err := o.Past.Admit(ctx, c.User)
	if err != nil {
		return err
	}
	defer place.Release()
	rule, err := conditions.Check(request.Rule) // with a place, because compiling can take much memory
	if err != nil {
		return err
	}
	ctx, cancel := o.Endless(c)
	defer cancel()
	response, err := run(ctx, rule, span, place, &o)
	if err != nil {
		return place.Explain(ctx, err)
	}
	return c.Reply(http.StatusOK, rest.Marshal(response))
}
