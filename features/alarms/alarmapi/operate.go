package alarmapi

import (
	"context"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/internal/duration"
)

// maxMute is the longest mute. Every mute ends, so that a forgotten mute does not hide alarms forever.
const maxMute = 365 * 24 * time.Hour

// Acknowledgement is the body of POST alarms/acknowledge. It has either Key or All.
type Acknowledgement struct {
	Rule string `json:"rule"`
	Key  string `json:"key,omitempty"`
	All  bool   `json:"all,omitempty"`
	Note string `json:"note,omitempty"`
}

// Acknowledged is the response to an [Acknowledgement] with All.
type Acknowledged struct {
	Count int `json:"acknowledged"`
}

// Clearing is the body of POST alarms/clear.
type Clearing struct {
	Rule string `json:"rule"`
	Key  string `json:"key"`
	Note string `json:"note,omitempty"`
	// Since, if set, is when the alarm was raised. A later alarm of the key is then not cleared.
	Since time.Time `json:"since,omitzero"`
}

// Mute is the body of POST alarms/mute. Without a Key, it applies to the whole rule.
type Mute struct {
	Rule string `json:"rule"`
	Key  string `json:"key,omitempty" limit:"nonempty"`
	For  string `json:"for"`
}

// Muted is the response to a [Mute].
type Muted struct {
	Until time.Time `json:"mutedUntil,omitzero"` // zero if the request has ended the mute
}

// ParseMute parses the duration of a mute. The duration 0 ends a mute.
func ParseMute(text string) (time.Duration, error) {
	d, err := duration.Parse(text)
	if err != nil || d > maxMute {
		return 0, fmt.Errorf("invalid duration %.40q; use a duration of up to %s, such as 30m, 2h or 7d", text, duration.Format(maxMute))
	}
	return d, nil
}

func (h *handlers) acknowledge(ctx context.Context, c *rest.Call) error {
	var in Acknowledgement
	if err := Decode(c, &in); err != nil {
		return err
	}
	switch {
	case in.All == (in.Key != ""):
		return invalidf("the request must have either the key of one alarm, or all: true for all active alarms of the rule")
	case len(in.Note) > alarm.MaxNoteBytes:
		return invalidf("note: the text has %d bytes, and the limit is %d", len(in.Note), alarm.MaxNoteBytes)
	}
	var out any
	err := h.operate(ctx, c, "acknowledge", in.Rule, in.Key, func() (err error) {
		if in.All {
			var n int
			n, err = h.view(c).AcknowledgeAll(ctx, in.Rule, c.User.Name, in.Note)
			out = Acknowledged{n}
		} else {
			var a alarm.Alarm
			a, err = h.view(c).Acknowledge(ctx, in.Rule, in.Key, c.User.Name, in.Note)
			out = visible(c, a)
		}
		return err
	})
	if err != nil {
		return err
	}
	return reply(c, out)
}

func (h *handlers) clear(ctx context.Context, c *rest.Call) error {
	var in Clearing
	if err := Decode(c, &in); err != nil {
		return err
	}
	switch {
	case in.Key == "":
		return invalidf("key: the request must have the key of an alarm")
	case len(in.Note) > alarm.MaxNoteBytes:
		return invalidf("note: the text has %d bytes, and the limit is %d", len(in.Note), alarm.MaxNoteBytes)
	}
	var out alarm.Alarm
	err := h.operate(ctx, c, "clear", in.Rule, in.Key, func() (err error) {
		out, err = h.view(c).Clear(ctx, tracker.Clearing{Rule: in.Rule, Key: in.Key, By: c.User.Name, Note: in.Note, Since: in.Since})
		return err
	})
	if err != nil {
		return err
	}
	return reply(c, visible(c, out))
}

func (h *handlers) mute(ctx context.Context, c *rest.Call) error {
	var in Mute
	if err := Decode(c, &in); err != nil {
		return err
	}
	d, err := ParseMute(in.For)
	if err != nil {
		return invalidf("for: %w", err)
	}
	if c.Group != nil && in.Key == "" {
		return fmt.Errorf("%w: you are limited to a group of devices, and cannot mute a whole rule; give the ID of a device as the key", rest.ErrForbidden)
	}
	out, err := h.setMute(ctx, c, in.Rule, in.Key, d)
	if err != nil {
		return err
	}
	return reply(c, out)
}

func (h *handlers) setMute(ctx context.Context, c *rest.Call, rule, key string, d time.Duration) (out Muted, err error) {
	action := "mute"
	if d == 0 {
		action = "unmute"
	}
	err = h.operate(ctx, c, action, rule, key, func() (err error) {
		out.Until, err = h.Engine.Mute(ctx, rule, key, d)
		return err
	})
	return out, err
}

// operate checks the target of an action, records the action in the audit trail, and then calls do.
// As for a setting, the record comes first, and a second record reports a failure.
func (h *handlers) operate(ctx context.Context, c *rest.Call, action, rule, key string, do func() error) error {
	switch {
	case rule == "":
		return invalidf("rule: the request must name an alarm rule")
	case len(key) > alarm.MaxKeyBytes:
		return invalidf("key: the text has %d bytes, but no alarm has a key of more than %d", len(key), alarm.MaxKeyBytes)
	}
	if err := h.Rules.CatchUp(ctx); err != nil {
		return err
	}
	if c.Group != nil {
		if err := h.checkTarget(ctx, c.Group, rule, key); err != nil {
			return err
		}
	}
	if _, err := h.Rules.Get(rule); err != nil {
		return err
	}
	change := device.SettingChange{Setting: settings.AlarmRule + rule, Action: action, Object: "alarms/" + rule, Audit: c.Audit}
	if key != "" {
		change.Object += "/" + key
	}
	if err := h.Audit(ctx, change); err != nil {
		return err
	}
	err := do()
	if err != nil {
		settings.AuditFailure(ctx, h.Audit, change)
	}
	return withStatus(err)
}
