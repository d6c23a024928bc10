package api

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

// applicationHeader begins the header of an application property.
const applicationHeader = "iothub-app-"

// sendCommand queues a message for a device that comes in a request of its own, as
// Azure's IoT Explorer posts it: the body as it is, all else in headers.
func (s *Service) sendCommand(ctx context.Context, c *rest.Call) error {
	if s.commands == nil {
		return fmt.Errorf("%w: this node does not serve cloud-to-device messages", rest.ErrNotYet)
	}
	body, err := c.Body(device.MaxCommandBytes)
	if err != nil {
		return err
	}
	in, err := commandIn(c.R.Header)
	if err != nil {
		return err
	}
	in.Body = string(body)
	return forRef(c, func(ref device.Ref) error {
		cmd, err := in.To(ref)
		if err != nil {
			return err
		}
		cmd.Audit = c.Audit
		if _, err := s.commands.SendCommand(ctx, cmd); err != nil {
			return err
		}
		return c.Empty(http.StatusNoContent)
	})
}

// commandIn reads the properties of a command from headers, which are those that
// devices get commands with (azure-iot-wire 3).
func commandIn(h http.Header) (device.CommandInput, error) {
	in := device.CommandInput{Properties: map[string]string{}}
	for name, values := range h {
		name, value := strings.ToLower(name), rest.HeaderText(strings.Join(values, ","))
		switch name {
		case "iothub-messageid":
			in.MessageID = value
		case "iothub-correlationid":
			in.CorrelationID = value
		case "iothub-userid":
			in.UserID = value
		case "iothub-contenttype", "contenttype":
			in.ContentType = value
		case "iothub-contentencoding", "contentencoding":
			in.ContentEncoding = value
		case "iothub-ack":
			in.Ack = value
		case "iothub-expiry":
			at, err := device.ParseTime(value)
			if err != nil {
				return in, fmt.Errorf("%s: %w", name, err)
			}
			in.Expiry = &at
		}
		if key, ok := strings.CutPrefix(name, applicationHeader); ok {
			in.Properties[key] = value
		}
	}
	return in, nil
}
