package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
)

// again completes a device that an earlier run left: parts of the twin that
// nobody has touched since the device was made are set.
func (r *importRun) again(ctx context.Context, record *importRecord, exists error) (unchanged bool, err error) {
	d, err := r.records.hub.Twin(ctx, record.ref())
	if err != nil {
		return false, err
	}
	same, err := r.same(record, &d.Identity)
	if err != nil {
		return false, err
	}
	if !same {
		return false, exists
	}
	if d.Twin.Untouched() && (len(record.Tags) > 0 || record.Properties != nil && len(record.Properties.Desired) > 0) {
		if err := r.records.importTwin(ctx, record, "*", r.o.Audit); err != nil {
			return false, fmt.Errorf("the device identity was imported, but its twin was not: %w", err)
		}
	}
	if d.Twin.Reported.Version == 1 {
		return true, r.reported(ctx, record)
	}
	return true, nil
}

// same reports whether the record would make the identity as it is.
func (r *importRun) same(record *importRecord, have *device.Identity) (bool, error) {
	change, err := record.keepingIssued(have).change(record.ref(), "", r.records.sealer, r.records.random, r.o.Audit)
	if err != nil {
		return false, err
	}
	w := &change.Wanted
	if w.ManagedBy != have.ManagedBy || w.Status != have.Status || w.StatusReason != have.StatusReason || w.Auth.Type != have.Auth.Type || w.IoTEdge != have.IoTEdge ||
		!strings.EqualFold(w.Auth.PrimaryThumbprint, have.Auth.PrimaryThumbprint) ||
		!strings.EqualFold(w.Auth.SecondaryThumbprint, have.Auth.SecondaryThumbprint) ||
		w.Origin != nil && !reflect.DeepEqual(w.Origin, have.Origin) ||
		w.DeviceScope != "" && w.DeviceScope != have.DeviceScope ||
		(w.IoTEdge || w.DeviceScope == "") && !slices.Equal(w.ParentScopes, have.ParentScopes) {
		return false, nil
	}
	if w.Auth.Type != device.AuthSAS || record.copiesIssued() {
		return true, nil
	}
	keys, err := r.records.sealer.OpenDevice(have)
	if err != nil {
		return false, err
	}
	given := record.Authentication
	return given == nil ||
		(change.KeepPrimary || text(given.SymmetricKey.Primary) == keys.Primary.Reveal()) &&
			(change.KeepSecondary || text(given.SymmetricKey.Secondary) == keys.Secondary.Reveal()), nil
}

// done reports whether all is as a line wants it that may have been carried out before. To
// carry it out again would give the twin another version, or miss the etag of its condition.
func (r *importRun) done(ctx context.Context, record *importRecord) (bool, error) {
	mode := record.mode()
	switch mode {
	case "createorupdate", "createorupdateifmatchetag", "update", "updateifmatchetag", "updatetwin", "updatetwinifmatchetag", "delete", "deleteifmatchetag":
	default: // again looks into those that create, and others are refused
		return false, nil
	}
	deletes := strings.HasPrefix(mode, "delete")
	d, err := r.records.hub.Twin(ctx, record.ref())
	if errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound) {
		return deletes, nil
	}
	if err != nil || deletes || !record.within(&d.Twin) {
		return false, err
	}
	if strings.HasPrefix(mode, "updatetwin") {
		return true, nil
	}
	return r.same(record, &d.Identity)
}

// complete sets the twin for a line that was carried out in part: its identity is as the
// line wants it, and has another etag for that.
func (r *importRun) complete(ctx context.Context, record *importRecord, cause error) (err, twin error) {
	if mode := record.mode(); mode != "updateifmatchetag" && mode != "createorupdateifmatchetag" {
		return cause, nil
	}
	d, err := r.records.hub.Identity(ctx, record.ref())
	if err != nil {
		return err, nil
	}
	same, err := r.same(record, &d.Identity)
	if err != nil {
		return err, nil
	}
	if !same {
		return cause, nil
	}
	return nil, r.records.importTwin(ctx, record, "*", r.o.Audit)
}

// within reports whether a twin has all that the record says of it.
func (r *importRecord) within(t *device.Twin) bool {
	if !holds(t.Tags.AppendDocument(nil), r.Tags) {
		return false
	}
	p := r.Properties
	return p == nil || holds(t.Desired.AppendDocument(nil), p.Desired) && holds(t.Reported.AppendDocument(nil), p.Reported)
}

// holds reports whether a patch would leave a document as it is.
func holds(document, patch json.RawMessage) bool {
	if len(patch) == 0 {
		return true
	}
	var have, want any
	return json.Unmarshal(document, &have) == nil && json.Unmarshal(patch, &want) == nil && holdsValue(have, want)
}

func holdsValue(have, want any) bool {
	members, ok := want.(map[string]any)
	if !ok {
		return reflect.DeepEqual(have, want)
	}
	in, ok := have.(map[string]any)
	for name, value := range members {
		if !strings.HasPrefix(name, "$") && !(ok && holdsValue(in[name], value)) {
			return false
		}
	}
	return ok
}
