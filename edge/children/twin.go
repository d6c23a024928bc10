package children

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// patch is a change of desired properties as the hub sent it.
type patch struct {
	version int64
	body    []byte
}

// Limits of the patches that wait for one client. If patches are dropped, the client gets one patch
// in their place.
const (
	maxPatches    = 256
	maxPatchBytes = 256 << 10
)

// appendPatches appends patches and drops the oldest beyond the limits.
func appendPatches(list []patch, more ...patch) []patch {
	list = append(list, more...)
	for i, bytes := len(list)-1, 0; i >= 0; i-- {
		if bytes += len(list[i].body); i < len(list)-1 && (bytes > maxPatchBytes || len(list)-i > maxPatches) {
			return slices.Delete(list, 0, i+1)
		}
	}
	return list
}

// parseTwin reads a twin in the form that devices receive.
func parseTwin(text []byte) (*device.TwinCopy, error) {
	var sections struct{ Desired, Reported json.RawMessage }
	err := json.Unmarshal(text, &sections)
	twin := &device.TwinCopy{Desired: sections.Desired, Reported: sections.Reported}
	if err == nil {
		err = errors.Join(readVersion(twin.Desired, &twin.DesiredVersion), readVersion(twin.Reported, &twin.ReportedVersion))
	}
	if err != nil {
		return nil, fmt.Errorf("the hub sent a malformed twin: %w", err)
	}
	return twin, nil
}

func readVersion(section []byte, version *int64) error {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(section, &members); err != nil {
		return err
	}
	return json.Unmarshal(members["$version"], version)
}

// readTwin stores the hub's twin, and then sends the client the patches that have arrived.
//
// The patches cannot be applied to the copy instead: when a service replaces the desired properties,
// the hub sends the whole document, which looks like a patch that removes nothing.
func (r *relay) readTwin(ctx context.Context, s *upstream, first bool) error {
	text, err := s.Twin(ctx)
	if err != nil {
		return err
	}
	stored, err := r.hub.o.Node.Mirrored(ctx, r.ref)
	if err != nil {
		return err
	}
	var m device.Mirror
	if m.Twin, err = r.hub.twinOf(r.ref, text, &stored.Document); err != nil {
		return err
	}
	result, err := r.hub.write(ctx, r.ref, &m, &stored.Document, stored.Unsent)
	if err != nil {
		return err
	}
	current, patches := &result.Document.Twin.Desired, r.patches
	r.stale, r.patches = false, nil
	if first {
		r.tellDifference(current) // what has changed while there was no session
		return nil
	}
	for _, p := range patches {
		switch told := r.told.Desired.Version; {
		case p.version == told+1:
			r.tell(p.version, p.body)
			_, _ = r.told.ApplyDesired(p.body, time.Time{}) // the next lines repair a failure
			r.told.Desired.Version = p.version
		case p.version > told:
			r.tellDifference(current)
		}
	}
	// If the copy is ahead of the client, the hub's patches for the rest are still to come.
	if r.told.Desired.Version == current.Version {
		r.told.Desired = *current
	}
	return nil
}

// catchUp sends the client the changes of the copy that no patch from the hub will bring.
func (r *relay) catchUp() {
	if r.client == nil {
		return
	}
	if doc, err := r.hub.o.Node.Twin(r.ctx, r.ref); err == nil {
		r.tellDifference(&doc.Twin.Desired)
	}
}

// tellDifference sends the client one patch for all changes that it has missed.
func (r *relay) tellDifference(current *device.Section) {
	if body, differs := current.PatchFrom(&r.told.Desired); differs || current.Version != r.told.Desired.Version {
		r.tell(current.Version, body)
	}
	r.told.Desired = *current
}

func (r *relay) tell(version int64, body []byte) {
	if r.client != nil && r.client.admitted.Load() {
		r.client.session.DesiredChanged(version, redirectOffer(body, r.hub.o.UpdatesURL))
	}
}

// sendReported sends the reported properties that the hub lacks, as one patch.
func (r *relay) sendReported(ctx context.Context, s *upstream, result *round) error {
	stored, err := r.hub.o.Node.Mirrored(ctx, r.ref)
	if err != nil {
		return err
	}
	if stored.Unsent == nil {
		r.unsent = false
		return nil
	}
	local := &stored.Document.Twin.Reported
	body, err := unsentPatch(ctx, s, stored.Unsent, local)
	if err != nil {
		return err
	}
	version, err := r.patchHub(ctx, s, body)
	if isPermanent(err) {
		result.refused, r.stale = err, true // reading the twin takes back what the hub has refused
		version, err = r.sendApart(ctx, s, body, err)
	}
	if err != nil {
		return err
	}
	result.version = version
	err = r.hub.o.Node.ConfirmReported(ctx, r.ref, local.Version, cmp.Or(version, local.Version))
	if errors.Is(err, device.ErrPrecondition) {
		r.request(func(next *round) { next.report = true }) // the client has reported again
		return nil
	}
	r.unsent = err != nil
	return err
}

func unsentPatch(ctx context.Context, s *upstream, unsent device.Unsent, local *device.Section) ([]byte, error) {
	body, complete, err := unsent.Patch(local, nil)
	if complete || err != nil {
		return body, err
	}
	text, err := s.Twin(ctx)
	if err != nil {
		return nil, err
	}
	twin, err := parseTwin(text)
	if err != nil {
		return nil, err
	}
	body, _, err = unsent.Patch(local, twin.Reported)
	return body, err
}

// maxParts limits the patches into which a refused patch is split.
const maxParts = 64

// sendApart sends the members of a patch that the hub has refused in parts, the smallest first, and
// drops the parts that the hub refuses again. The gateway checks patches by the hub's rules, so this
// happens only if the twin on the hub has grown in another way. It returns the hub's last version, or
// 0 if the hub has accepted nothing.
func (r *relay) sendApart(ctx context.Context, s *upstream, body []byte, cause error) (version int64, err error) {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(body, &members); err != nil {
		return 0, err
	}
	names := slices.SortedFunc(maps.Keys(members), func(a, b string) int {
		return cmp.Or(len(members[a])-len(members[b]), cmp.Compare(a, b))
	})
	var dropped []string
	for part := range slices.Chunk(names, len(names)/maxParts+1) {
		text := []byte{'{'}
		for _, name := range part {
			quoted, _ := json.Marshal(name) // a string always encodes
			text = fmt.Appendf(text, "%s:%s,", quoted, members[name])
		}
		text[len(text)-1] = '}'
		switch v, err := r.patchHub(ctx, s, text); {
		case isPermanent(err):
			dropped = append(dropped, part...)
		case err != nil:
			return 0, err
		default:
			version = v
		}
	}
	if len(dropped) > 0 {
		r.hub.o.Logger.Warn("the hub refused reported properties that the gateway had accepted; they are dropped",
			"client", r.ref.String(), "properties", fmt.Sprintf("%.200s", strings.Join(dropped, ", ")), "err", cause)
	}
	return version, nil
}

func (r *relay) patchHub(ctx context.Context, s *upstream, body []byte) (int64, error) {
	version, err := s.PatchReported(ctx, body, 0)
	if err == nil {
		r.hub.metrics.reported.WithLabelValues("accepted").Inc()
	} else if isPermanent(err) {
		r.hub.metrics.reported.WithLabelValues("refused").Inc()
	}
	return version, err
}

// isPermanent reports whether the hub has refused a patch for its content.
func isPermanent(err error) bool {
	return errors.Is(err, ingest.ErrTooLarge) || errors.Is(err, ingest.ErrInvalid)
}
