package api

import (
	"context"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

func (s *Service) getTwin(ctx context.Context, c *rest.Call) error {
	return forRef(c, func(ref device.Ref) error {
		d, err := s.hub.Twin(ctx, ref)
		if err != nil {
			return err
		}
		return replyTwin(c, d)
	})
}

// patchTwin merges (PATCH) or replaces (PUT) tags and desired properties.
func (s *Service) patchTwin(ctx context.Context, c *rest.Call) error {
	body, err := c.Body(device.MaxPatchBytes)
	if err != nil {
		return err
	}
	return forRef(c, func(ref device.Ref) error {
		d, err := s.hub.PatchTwin(ctx, device.TwinChange{
			DeviceID: ref.Device, ModuleID: ref.Module, Body: body, Replace: c.R.Method == http.MethodPut,
			IfMatch: rest.IfMatch(c.R.Header), Audit: c.Audit,
		})
		if err != nil {
			return err
		}
		return replyTwin(c, d)
	})
}

func replyTwin(c *rest.Call, d device.Document) error {
	rest.SetETag(c.W.Header(), d.Twin.ETag())
	return c.Reply(http.StatusOK, d.AppendServiceView(make([]byte, 0, usualTwinBytes)))
}

// usualTwinBytes saves the ten steps in which a buffer would grow to the size of a small twin.
const usualTwinBytes = 2 << 10
