package api

import (
	"context"
	"net/http"
	"strconv"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

const (
	// maxDeviceBody holds a device with every field at its limit, indented.
	maxDeviceBody = 64 << 10
	// maxTop is the most devices that a list holds, and what it holds by default.
	maxTop = 1000
)

func (s *Service) getDevice(ctx context.Context, c *rest.Call) error {
	return forRef(c, func(ref device.Ref) error {
		e, err := s.hub.Identity(ctx, ref)
		if err != nil {
			return err
		}
		return s.replyDevice(c, http.StatusOK, e)
	})
}

func (s *Service) replyDevice(c *rest.Call, status int, e device.Entry) error {
	body, err := render(s.sealer, e)
	if err != nil {
		return err
	}
	rest.SetETag(c.W.Header(), e.Identity.ETag)
	return c.Reply(status, body)
}

// putDevice creates without If-Match and updates with it.
func (s *Service) putDevice(ctx context.Context, c *rest.Call) error {
	var in deviceInput
	if err := c.Decode(maxDeviceBody, &in); err != nil {
		return err
	}
	id := c.Path[1]
	if in.DeviceID == c.Literal[1] { // an id that looks encoded and is not
		id = in.DeviceID
	}
	ref, match := device.Ref{Device: id}, rest.IfMatch(c.R.Header)
	wanted, err := in.keepIssued(ctx, s.hub, ref, match == "")
	if err != nil {
		return err
	}
	change, err := wanted.change(ref, match, s.sealer, s.Random, c.Audit)
	if err != nil {
		return err
	}
	e, err := s.hub.PutIdentity(ctx, change)
	if err != nil {
		return err
	}
	return s.replyDevice(c, http.StatusOK, e)
}

func (s *Service) deleteDevice(ctx context.Context, c *rest.Call) error {
	return forRef(c, func(ref device.Ref) error {
		if err := s.hub.DeleteIdentity(ctx, ref, rest.IfMatch(c.R.Header), c.Audit); err != nil {
			return err
		}
		return c.Empty(http.StatusNoContent)
	})
}

func (s *Service) listDevices(ctx context.Context, c *rest.Call) error {
	top, err := strconv.Atoi(c.R.URL.Query().Get("top"))
	if err != nil || top < 1 || top > maxTop {
		top = maxTop
	}
	entries, err := s.hub.Identities(ctx, "", top)
	if err != nil {
		return err
	}
	out := make([]deviceJSON, len(entries))
	for i, e := range entries {
		if out[i], err = deviceOf(s.sealer, e); err != nil {
			return err
		}
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

func (s *Service) deviceStatistics(ctx context.Context, c *rest.Call) error {
	n, err := s.hub.Statistics(ctx)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Total    int64 `json:"totalDeviceCount"`
		Enabled  int64 `json:"enabledDeviceCount"`
		Java     int64 `json:"enableDeviceCount"` // the name that Java's client reads
		Disabled int64 `json:"disabledDeviceCount"`
	}{n.Total, n.Enabled, n.Enabled, n.Disabled}))
}

func (s *Service) serviceStatistics(ctx context.Context, c *rest.Call) error {
	n, err := s.hub.Statistics(ctx)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Connected int64 `json:"connectedDeviceCount"`
	}{n.Connected}))
}
