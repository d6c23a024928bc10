package api

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"github.com/gemello/gemello/api/ingroup"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
)

// This file limits to a group what the hub has recorded about devices: changes, refusals and files.

// twinSteps is [Histories.TwinHistory] for the user of a call. A limited user sees no earlier device
// with the same ID, which may have been in another group. That user also sees no credentials and
// addresses, which can be those of a gateway.
func (a *Admin) twinSteps(c *rest.Call, id string, visit func(*device.TwinStep) error) (whole bool, err error) {
	ctx := c.R.Context()
	if c.Group == nil {
		return a.o.Histories.TwinHistory(ctx, id, visit)
	}
	now, err := a.o.Hub.Identity(ctx, device.Ref{Device: id})
	if err != nil {
		return false, err
	}
	return a.o.Histories.TwinHistory(ctx, id, func(step *device.TwinStep) error {
		if step.Document == nil || step.Document.Identity.GenerationID != now.Identity.GenerationID {
			return nil
		}
		shown := *step
		shown.Audit = device.Audit{Actor: step.Audit.Actor}
		return visit(&shown)
	})
}

// pastBegins returns the time from which the user of a call can see a device's past, by the rule of
// [group.Owns]. It is for requests about a few devices, which need not wait for all members.
func (a *Admin) pastBegins(ctx context.Context, c *rest.Call, id string) (time.Time, error) {
	if c.Group == nil {
		return time.Time{}, nil
	}
	e, err := a.o.Hub.Identity(ctx, device.Ref{Device: id})
	return e.Identity.Created(), err
}

// gatewayReason replaces a reason that can name a device's parent or a gateway's child.
const gatewayReason = "the request was refused for a reason that concerns a gateway or its children; ask an admin for the details"

// refusalsOf returns the first refusals that a view shows. begins is [Admin.pastBegins].
func refusalsOf(view *ingroup.View, begins func(id string) (time.Time, error), list []RefusedSignIn, limit int) ([]RefusedSignIn, error) {
	if view == nil {
		return list[:min(len(list), limit)], nil
	}
	shown := []RefusedSignIn{}
	for _, r := range list {
		if len(shown) == limit {
			break
		}
		id := device.ParseRef(r.Device).Device
		// Whoever claims a registration ID is not yet a device, not even one that is called registrations.
		ok, err := view.Shows(id)
		if err != nil {
			return nil, err
		}
		if !ok || strings.HasPrefix(r.Device, "registrations/") {
			continue
		}
		if since, err := begins(id); isNotFound(err) || r.Time.Before(since) {
			continue
		} else if err != nil {
			return nil, err
		}
		if r.NamesOther {
			r.Reason = gatewayReason
		}
		shown = append(shown, r)
	}
	return shown, nil
}

// filesOf is [Files.ListFiles] for the files of a group's devices, or for all files if g is nil.
//
// The store's own position can name any file, so a limited user gets it sealed, together with the name of
// the last file that the user has received from that page.
func (a *Admin) filesOf(ctx context.Context, g *group.Group, prefix, from string, most int) (list []File, next string, err error) {
	switch {
	case g == nil:
		return a.o.Files.ListFiles(ctx, prefix, from, most)
	case a.o.Groups == nil || a.o.Sealer == nil:
		return nil, "", rest.ErrNotYet
	}
	place, last := "file listing\n"+g.String(), ""
	if from != "" {
		position, err := base64.RawURLEncoding.DecodeString(from)
		if err == nil {
			position, err = a.o.Sealer.Open(position, place)
		}
		if err != nil {
			return nil, "", fmt.Errorf("%w: %.40q is not a valid start position for a file listing; start the listing again from the beginning", device.ErrArgument, from)
		}
		from, last, _ = strings.Cut(string(position), "\x00")
	}
	members, err := a.o.Groups.Watch(ctx, g)
	if err != nil {
		return nil, "", err
	}
	defer members.Close()
	for {
		page, following, err := a.o.Files.ListFiles(ctx, prefix, from, maxFilesPage)
		if err != nil {
			return nil, "", err
		}
		for _, f := range page {
			if owner, _, ok := strings.Cut(f.Name, "/"); !ok || f.Name <= last || !group.Owns(members, owner, f.Written) {
				continue
			}
			if len(list) == most {
				position, err := a.o.Sealer.Seal([]byte(from+"\x00"+list[most-1].Name), place)
				return list, base64.RawURLEncoding.EncodeToString(position), err
			}
			list = append(list, f)
		}
		if from = following; from == "" || members.Err() != nil {
			return list, "", members.Err()
		}
	}
}
