package api

import (
	"context"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

// Commands are cloud-to-device messages and the feedback on them. The methods
// block until the log has the change and it is applied; the errors wrap those of
// package device or of this one.
type Commands interface {
	// SendCommand returns the sequence number of the queued command.
	SendCommand(ctx context.Context, c device.NewCommand) (int64, error)
	// QueuedCommands lists what is queued for a device or module, oldest first.
	QueuedCommands(ctx context.Context, ref device.Ref) ([]device.QueuedCommand, error)
	// PurgeCommands ends all commands of a device or module and says how many.
	PurgeCommands(ctx context.Context, ref device.Ref, a device.Audit) (int, error)
	// ReceiveFeedback locks feedback; nil when there is none.
	ReceiveFeedback(ctx context.Context, a device.Audit) (*device.FeedbackBatch, error)
	// SettleFeedback ends a lock, or says ErrLockLost.
	SettleFeedback(ctx context.Context, lock string, o device.Outcome, a device.Audit) error
}

// maxCommandBody holds the greatest command as base64 in JSON.
const maxCommandBody = 2*device.MaxCommandBytes + 16<<10

func (a *Admin) sendCommand(ctx context.Context, c *rest.Call) error {
	ref, err := a.refToCall(ctx, c)
	if err != nil {
		return err
	}
	var in device.CommandInput
	if err := c.Decode(maxCommandBody, &in); err != nil {
		return err
	}
	cmd, err := in.To(ref)
	if err != nil {
		return err
	}
	cmd.Audit = c.Audit
	seq, err := a.o.Commands.SendCommand(ctx, cmd)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusCreated, rest.Marshal(struct {
		Sequence int64 `json:"sequenceNumber"`
	}{seq}))
}

// commandJSON is a queued command as the admin API shows it.
type commandJSON struct {
	Sequence   int64     `json:"sequenceNumber"`
	MessageID  string    `json:"messageId,omitempty"`
	Ack        string    `json:"ack"`
	State      string    `json:"state"` // enqueued or invisible
	Enqueued   time.Time `json:"enqueued"`
	Expires    time.Time `json:"expires"`
	Deliveries int       `json:"deliveryCount"`
	Size       int       `json:"size"`
	Topic      string    `json:"mqttTopic,omitempty"`
	Waits      string    `json:"waitReason,omitempty"`
}

func (a *Admin) listCommands(ctx context.Context, c *rest.Call) error {
	ref, err := adminRef(c)
	if err != nil {
		return err
	}
	if err := a.checkUnshared(ctx, c, ref.Device); err != nil {
		return a.forbidden(err)
	}
	list, err := a.o.Commands.QueuedCommands(ctx, ref)
	if err != nil {
		return err
	}
	out := make([]commandJSON, len(list))
	for i := range list {
		m := &list[i]
		out[i] = commandJSON{m.Sequence, m.MessageID, m.Ack.String(), "enqueued", m.Enqueued, m.Expires, m.Deliveries, m.Size, m.Topic, m.Waits}
		if m.Locked() {
			out[i].State = "invisible"
		}
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Commands []commandJSON `json:"commands"`
	}{out}))
}

// purged is the answer to a purge (azure-iot-wire 5.2).
type purged struct {
	Total    int     `json:"totalMessagesPurged"`
	DeviceID string  `json:"deviceId"`
	ModuleID *string `json:"moduleId"`
}

func (a *Admin) purgeCommands(ctx context.Context, c *rest.Call) error {
	ref, err := a.refToCall(ctx, c)
	if err != nil {
		return err
	}
	return purgeCommands(ctx, c, a.o.Commands, ref)
}

func purgeCommands(ctx context.Context, c *rest.Call, hub Commands, ref device.Ref) error {
	n, err := hub.PurgeCommands(ctx, ref, c.Audit)
	if err != nil {
		return err
	}
	answer := purged{Total: n, DeviceID: ref.Device}
	if ref.Module != "" {
		answer.ModuleID = &ref.Module
	}
	return c.Reply(http.StatusOK, rest.Marshal(answer))
}

func (s *Service) purgeCommands(ctx context.Context, c *rest.Call) error {
	if s.commands == nil {
		return rest.ErrNotYet
	}
	return forRef(c, func(ref device.Ref) error { return purgeCommands(ctx, c, s.commands, ref) })
}

// isFeedback reports whether the path is below the feedback of commands.
func isFeedback(c *rest.Call) bool {
	return c.Word(0, "messages") && c.Word(1, "serviceBound") && c.Word(2, "feedback")
}

func (s *Service) receiveFeedback(ctx context.Context, c *rest.Call) error {
	if s.commands == nil {
		return rest.ErrNotYet
	}
	b, err := s.commands.ReceiveFeedback(ctx, c.Audit)
	if err != nil {
		return err
	}
	if b == nil {
		return c.Empty(http.StatusNoContent)
	}
	h := c.W.Header()
	rest.SetETag(h, b.Lock)
	h.Set("iothub-enqueuedtime", rest.Stamp(b.Enqueued))
	return c.Reply(http.StatusOK, device.AppendFeedback(nil, b.Records))
}

func (s *Service) settleFeedback(o device.Outcome) func(context.Context, *rest.Call) error {
	return func(ctx context.Context, c *rest.Call) error {
		if s.commands == nil {
			return rest.ErrNotYet
		}
		if err := s.commands.SettleFeedback(ctx, rest.BareETag(c.Path[3]), o, c.Audit); err != nil {
			return err
		}
		return c.Empty(http.StatusNoContent)
	}
}
