package alarmapi

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"net/url"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/internal/users"
)

// The sizes of a page of alarms.
const (
	defaultPage = 100
	maxPage     = 1000
)

// labelTimeout is how long a list waits for labels. Alarms must stay visible while a partition is down.
const labelTimeout = 500 * time.Millisecond

// Page is the response to GET alarms.
type Page struct {
	Alarms []alarm.Alarm `json:"alarms"`
	Total  int           `json:"total"`
	Next   string        `json:"next,omitempty"`
}

// Summary counts the active alarms of all rules.
type Summary struct {
	Active         int                    `json:"active"`
	Unacknowledged int                    `json:"unacknowledged"`
	Muted          int                    `json:"muted"`
	Flapping       int                    `json:"flapping"`
	BySeverity     map[alarm.Severity]int `json:"bySeverity"`
	// Blind names the rules that have no usable values from any device.
	Blind   []string `json:"blind,omitempty"`
	Problem string   `json:"problem,omitempty"`
}

func (h *handlers) list(ctx context.Context, c *rest.Call) error {
	f, err := parseFilter(c.R.URL.Query())
	if err != nil {
		return err
	}
	page, err := h.view(c).List(ctx, f)
	if err != nil {
		return withStatus(err)
	}
	out := Page{Alarms: append([]alarm.Alarm{}, page.Alarms...), Total: page.Total}
	h.addLabels(ctx, c, out.Alarms)
	for i := range out.Alarms {
		out.Alarms[i] = visible(c, out.Alarms[i])
	}
	if page.Next != nil {
		out.Next = base64.RawURLEncoding.EncodeToString(rest.Marshal(page.Next))
	}
	return reply(c, out)
}

// addLabels gives alarms the labels of their devices, if the user may read twins.
func (h *handlers) addLabels(ctx context.Context, c *rest.Call, alarms []alarm.Alarm) {
	if h.Describe == nil || !c.User.MayInGroup(users.ReadHub) {
		return
	}
	ids := make([]string, len(alarms))
	for i := range alarms {
		ids[i] = alarms[i].DeviceID
	}
	ctx, cancel := context.WithTimeout(ctx, labelTimeout)
	defer cancel()
	devices := h.Describe(ctx, ids, nil)
	for i := range alarms {
		alarms[i].Label = devices[alarms[i].DeviceID].Label
	}
}

func parseFilter(q url.Values) (f tracker.Filter, err error) {
	f = tracker.Filter{Rule: q.Get("rule"), Severity: alarm.Severity(strings.ToLower(q.Get("severity"))), Key: q.Get("key"), ExactKey: q.Get("exactKey")}
	if f.Severity != "" && f.Severity.Rank() < 0 {
		return f, invalidf("the severity must be critical, major, minor, warning or info, not %.20q", f.Severity)
	}
	if f.All, err = isTrue(q, "all"); err != nil {
		return f, err
	}
	if f.Acknowledged, err = optionalBool(q, "acknowledged"); err != nil {
		return f, err
	}
	if f.Devices, err = devicesOf(q); err != nil {
		return f, err
	}
	if after := q.Get("after"); after != "" {
		text, err := base64.RawURLEncoding.DecodeString(after)
		if err != nil || json.Unmarshal(text, &f.After) != nil {
			return f, invalidf("the parameter 'after' must be the value of next from the previous page, not %.40q", after)
		}
	}
	f.Limit, err = rest.PageSize(q.Get("limit"), defaultPage, maxPage)
	return f, err
}

// mayName reports whether the user of a call may learn the name of a rule.
func (h *handlers) mayName(c *rest.Call, s *tracker.RuleStatus) bool {
	if c.Group == nil {
		return true
	}
	stored, err := h.Rules.Get(s.Name)
	return err == nil && concerns(&stored.Rule, s, c.Group)
}

func (h *handlers) summary(ctx context.Context, c *rest.Call) error {
	status := h.status(ctx, c)
	out := Summary{BySeverity: map[alarm.Severity]int{}, Problem: status.Problem}
	for _, r := range status.Rules {
		out.Active += r.Active
		out.Unacknowledged += r.Unacknowledged
		out.Muted += r.Muted
		out.Flapping += r.Flapping
		blind := r.SelectsNone || (r.Coverage != nil && r.Coverage.Blind)
		if blind && h.mayName(c, &r.RuleStatus) {
			out.Blind = append(out.Blind, r.Name)
		}
		if r.Active > 0 {
			out.BySeverity[r.Severity] += r.Active
		}
	}
	return reply(c, out)
}
