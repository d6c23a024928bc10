package api

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/password"
)

// Moves is what exports and imports need of the hub beside Hub. Its methods may
// be called from any goroutine; their errors are those of Hub.
type Moves interface {
	// Partitions is how many parts the registry has.
	Partitions() int32
	// Documents returns up to limit devices and modules of one part in the order of
	// their ids, from the first above after on; a device comes before its modules.
	// Fewer than limit means that there are no more.
	Documents(ctx context.Context, partition int32, after device.Ref, limit int) ([]device.Document, error)
	// ImportReported merges a patch into reported properties on the device's
	// behalf and returns when it is applied.
	ImportReported(ctx context.Context, ref device.Ref, patch []byte, a device.Audit) error
}

// exportPage is short, since a core does nothing else while it makes one.
const exportPage = 250

// exportLine is a device or module as the cloud's export job writes it
// (azure-iot-wire 5.7), with its reported properties beside.
type exportLine struct {
	ID             string             `json:"id"`
	ModuleID       string             `json:"moduleId,omitempty"`
	ManagedBy      string             `json:"managedBy,omitempty"`
	ETag           string             `json:"eTag"`
	ImportMode     importMode         `json:"importMode,omitempty"`
	Status         string             `json:"status"` // the .NET SDK requires it for modules, too
	StatusReason   *string            `json:"statusReason"`
	Authentication authenticationJSON `json:"authentication"`
	TwinETag       string             `json:"twinETag"`
	Tags           json.RawMessage    `json:"tags"`
	Properties     exportProperties   `json:"properties"`
	Capabilities   capabilitiesJSON   `json:"capabilities"`
	DeviceScope    string             `json:"deviceScope"`
	ParentScopes   []string           `json:"parentScopes"`
	Provisioning   *device.Origin     `json:"provisioning,omitempty"`
	Certificate    json.RawMessage    `json:"certificate,omitempty"`
	Sensor         *SensorAssignment  `json:"sensor,omitempty"`
}

type exportProperties struct {
	Desired  json.RawMessage `json:"desired"`
	Reported json.RawMessage `json:"reported"`
}

func exportOf(s *credential.Sealer, d *device.Document, keys bool, mode importMode, sensor *SensorAssignment) ([]byte, error) {
	e, err := deviceOf(s, d.Entry)
	if err != nil {
		return nil, err
	}
	if !keys {
		e.Authentication.SymmetricKey = keysJSON{}
	}
	t := &d.Twin
	desired := t.Desired.AppendDocument(nil)
	if keys && d.Identity.ModuleID == password.Module { // another hub could not open the sealed form
		desired = password.Open(s, desired)
	}
	return rest.Marshal(exportLine{
		ID: e.DeviceID, ModuleID: d.Identity.ModuleID, ManagedBy: d.Identity.ManagedBy, ETag: e.ETag, ImportMode: mode, Status: e.Status, StatusReason: e.StatusReason,
		Authentication: e.Authentication, TwinETag: t.ETag(), Tags: t.Tags.AppendDocument(nil),
		Properties:   exportProperties{desired, t.Reported.AppendDocument(nil)},
		Capabilities: e.Capabilities, DeviceScope: e.DeviceScope, ParentScopes: e.ParentScopes, Provisioning: e.Provisioning,
		Certificate: e.Certificate, Sensor: sensor,
	}), nil
}

// exportDevices streams all devices and their modules, one import record a line, partition by
// partition. An error after the first line is the last line.
func (a *Admin) exportDevices(_ context.Context, c *rest.Call) error {
	keys := true
	if v := c.R.URL.Query().Get("keys"); v != "" {
		var err error
		if keys, err = strconv.ParseBool(v); err != nil {
			return fmt.Errorf("%w: the parameter 'keys' must be true or false, not %.20q", device.ErrArgument, v)
		}
	}
	a.Log.Info("devices exported", "keys", keys, "address", c.R.RemoteAddr, "request", c.RequestID)
	w := newLineWriter(c)
	return w.close(a.mover.export(c.R.Context(), keys, "create", w.line))
}
