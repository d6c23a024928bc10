package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/gemello/gemello/device"
)

// restores reports whether a record is an exported line that may overwrite its device. Only an
// export has the twin's ETag beside both sections of the twin. The sections of other records are
// patches, so that a handwritten line with one tag does not delete the device's other tags.
func (r *importRecord) restores() bool {
	return r.mode() == "createorupdate" && r.TwinETag != "" &&
		len(r.Tags) > 0 && r.Properties != nil && len(r.Properties.Desired) > 0
}

// restore gives an existing device the identity, tags and desired properties of an exported line.
// It writes only the parts that differ, so that importing a recent export does not send a twin
// update to every device. Reported properties belong to the device, and are merged.
func (r *importRun) restore(ctx context.Context, record *importRecord) error {
	hub := r.records.hub
	d, err := hub.Twin(ctx, record.ref())
	if err != nil {
		return err
	}
	same, err := r.same(record, &d.Identity)
	if err == nil && !same {
		err = r.records.putIdentity(ctx, record, "*", r.o.Audit)
	}
	if err != nil {
		return err
	}
	var desired, reported json.RawMessage
	if p := record.Properties; p != nil {
		desired, reported = p.Desired, p.Reported
	}
	if !sameSection(d.Twin.Tags.AppendDocument(nil), record.Tags) || !sameSection(d.Twin.Desired.AppendDocument(nil), desired) {
		change := record.twinChange("*", r.o.Audit)
		change.Replace = true
		if _, err := hub.PatchTwin(ctx, change); err != nil {
			return fmt.Errorf("the device identity was imported, but its twin was not: %w", err)
		}
	}
	if holds(d.Twin.Reported.AppendDocument(nil), reported) {
		return nil
	}
	return r.reported(ctx, record)
}

// sameSection reports whether two sections of a twin have the same properties. A section that is
// absent is empty.
func sameSection(have, want json.RawMessage) bool {
	if len(want) == 0 {
		return saysNothing(have)
	}
	return holds(have, want) && holds(want, have)
}

// alreadyExists reports whether creating a device or module failed because its ID is in use.
func alreadyExists(err error) bool {
	return errors.Is(err, device.ErrExists) || errors.Is(err, device.ErrModuleExists)
}
