package causes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/warning"
)

const (
	// deviceRetry is how long a rejected device may take to try again. It is then no problem any more.
	deviceRetry = time.Hour
	// clientRetry is the same for a client of which the hub cannot tell when it succeeds.
	clientRetry = 10 * time.Minute
)

// ofRefusals returns at most one problem for each kind of client, so that a stranger who tries many names
// cannot fill the list.
func (f *Facts) ofRefusals() (list []problemapi.Entry) {
	var devices, others, denied []api.RefusedSignIn
	for _, r := range f.Refusals {
		age := f.Now.Sub(r.Time)

		switch {
		case r.Resolved, age >= deviceRetry:
		case r.Disconnected && r.Count == 1: // such as a token that has expired, or a device that was just disabled
		case r.Registered:
			devices = appendClient(devices, r)
		case age >= clientRetry:
		case r.Denied != "":
			denied = appendClient(denied, r)
		default:
			others = appendClient(others, r)
		}
	}

	if len(devices) > 0 {
		e := rejection("devicesRejected", "devices", "The hub rejected %s", "device", devices)
		for _, r := range devices[:min(len(devices), problemapi.MaxDevices)] {
			e.Devices = append(e.Devices, r.Device)
		}
		slices.Sort(e.Devices)
		e.Severity = warning.Major
		list = append(list, e)
	}
	if len(others) > 0 {
		list = append(list, rejection("clientsRejected", "clients", "The hub rejected %s", "client", others))
	}
	if len(denied) > 0 {
		list = append(list, rejection("topicsDenied", "clients", "The hub did not pass on MQTT messages from or to %s", "client", denied))
	}
	return list
}

// appendClient keeps only the newest refusal of each client.
func appendClient(list []api.RefusedSignIn, r api.RefusedSignIn) []api.RefusedSignIn {
	if slices.ContainsFunc(list, func(newer api.RefusedSignIn) bool { return clientOf(&newer) == clientOf(&r) }) {
		return list
	}
	return append(list, r)
}

// clientOf names a client. Each attempt comes from another port, so the name has only the host.
func clientOf(r *api.RefusedSignIn) string {
	if id, ok := strings.CutPrefix(r.Device, "registrations/"); ok {
		return id + " at its registration"
	}
	return cmp.Or(r.Device, "at "+r.Address[:max(strings.LastIndexByte(r.Address, ':'), 0)])
}

// rejection describes refusals. format has one verb for the clients.
func rejection(code, subject, format, noun string, refusals []api.RefusedSignIn) problemapi.Entry {
	p := warning.Problem{Code: code, Subject: subject, Severity: warning.Minor, Affected: int64(len(refusals))}
	p.Action = "Run 'gemello refusals ID' for the reason and its remedy."
	p.Message = fmt.Sprintf(format, plural.Count(len(refusals), noun)) + "."

	if only := &refusals[0]; len(refusals) == 1 {
		p.Message = warning.Sentence(warning.Clause(fmt.Sprintf(format, noun+" "+clientOf(only)) + ": " + only.Reason))
		if advice := warning.Advice(only.Reason); advice != "" {
			p.Action = warning.Sentence(warning.Clause(advice))
		}
	}

	for i := range refusals[:min(len(refusals), maxDetails)] {
		p.Details = append(p.Details, noun+" "+clientOf(&refusals[i])+": "+refusals[i].Reason)
	}
	return problemapi.Entry{Problem: p}
}
