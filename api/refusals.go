package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

// Refusals remembers which devices were not let in.
type Refusals interface {
	// Refusals returns the newest refused sign-ins first, at most limit of them; with a
	// device those of it and its modules.
	Refusals(device string, limit int) []RefusedSignIn
}

// RefusedSignIn is a device that was not let in, or something that claimed to be one.
type RefusedSignIn struct {
	Time     time.Time `json:"time"`     // of the last of them
	Device   string    `json:"device"`   // DEVICE or DEVICE/MODULE as it said; "" if it didn't get that far
	Listener string    `json:"listener"` // mqtts, mqtt or https, where WebSockets arrive, too
	Address  string    `json:"address"`
	Reason   string    `json:"reason"` // with what to do
	Count    int64     `json:"count"`  // how often it happened in the same way
	// Disconnected is set if the hub admitted the device and then ended its connection.
	Disconnected bool `json:"disconnected,omitempty"`
	// Denied is "publish" or "subscribe" if the hub refused that to an MQTT client, which stayed connected.
	Denied string `json:"denied,omitempty"`
	// Certificate is set if the hub refused a request for a certificate.
	Certificate bool `json:"certificate,omitempty"`
	// Resolved is set if the hub has admitted the device since, or has issued the certificate that it refused.
	Resolved bool `json:"resolved,omitempty"`
	// Registered is set if the hub has a device or module of this name. Anybody can try any name.
	Registered bool `json:"registered,omitempty"`
	// NamesOther is set if Reason can name another device, such as the gateway of this device.
	NamesOther bool `json:"-"`
}

// reportedRefusal is a refusal on its way to another node, which needs NamesOther although clients do not.
type reportedRefusal struct {
	RefusedSignIn
	Mark bool `json:"namesOther"`
}

func reportRefusals(list []RefusedSignIn) []reportedRefusal {
	report := make([]reportedRefusal, len(list))
	for i := range list {
		report[i] = reportedRefusal{list[i], list[i].NamesOther}
	}
	return report
}

// appendReported appends the refusals of another node.
func appendReported(list []RefusedSignIn, report []reportedRefusal) []RefusedSignIn {
	for _, r := range report {
		r.NamesOther = r.Mark
		list = append(list, r.RefusedSignIn)
	}
	return list
}

// maxRefusals is how many refused sign-ins are remembered, and so returned.
const maxRefusals = 1000

func (a *Admin) listRefusals(ctx context.Context, c *rest.Call) error {
	q := c.R.URL.Query()
	limit, err := limitOf(q, maxRefusals)
	if err != nil {
		return err
	}
	cluster, err := isClusterScope(q.Get("scope"))
	if err != nil {
		return err
	}
	wanted := limit
	if c.Group != nil {
		limit = maxRefusals
	}
	list, missing := a.o.Refusals.Refusals(q.Get("device"), limit), []string(nil)
	if cluster {
		request := reportRequest{Refusals: &refusalsRequest{q.Get("device"), limit}}
		missing, err = mergeReports(ctx, a.o.Peers, refusalsCall, request, func(other []reportedRefusal) { list = appendReported(list, other) })
		if err != nil {
			return err
		}
		slices.SortStableFunc(list, func(a, b RefusedSignIn) int { return b.Time.Compare(a.Time) })
	}
	begins := func(id string) (time.Time, error) { return a.pastBegins(ctx, c, id) }
	if list, err = refusalsOf(a.View(ctx, c), begins, list, wanted); err != nil {
		return err
	}
	a.markResolved(ctx, list)
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Refusals     []RefusedSignIn `json:"refusals"`
		MissingNodes []string        `json:"missingNodes,omitempty"`
	}{list, missing}))
}

// limitOf reads how many members a list may have; without one it is most.
func limitOf(q url.Values, most int) (int, error) {
	v := q.Get("limit")
	if v == "" {
		return most, nil
	}
	n, err := strconv.Atoi(v)
	if err != nil || n < 1 {
		return 0, fmt.Errorf("%w: the parameter 'limit' must be a positive number, not %.20q", device.ErrArgument, v)
	}
	return min(n, most), nil
}
