package provisioning

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/features/provisioning/attest"
	"github.com/gemello/gemello/ingest"
)

// Results of a request, as the metrics label them.
const (
	resultAssigned = "assigned"
	resultFailed   = "failed"
	resultRefused  = "refused"
	resultDelayed  = "delayed"
)

const reasonNoCertificate = "no_certificate"

func newCounter() *prometheus.CounterVec {
	c := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "gemello_provisioning_registrations_total",
		Help: "Device registrations by result and reason. The result is assigned, failed (the credentials were right), " +
			"refused (wrong credentials, an invalid request or the rate limit) or delayed (a hub or partition was unavailable, so the device asks again).",
	}, []string{"result", "reason"})
	c.WithLabelValues(resultAssigned, assignedReason(enrollment.InitialAssignment))
	return c
}

func assignedReason(substatus string) string {
	switch substatus {
	case enrollment.DataMigrated:
		return "migrated"
	case enrollment.DataReset:
		return "reset"
	case enrollment.SameAssignment:
		return "unchanged"
	}
	return "initial"
}

func failedReason(code int) string {
	switch code {
	case enrollment.CodeDisabled:
		return "disabled"
	case enrollment.CodeRevoked:
		return attest.ReasonRevoked
	case enrollment.CodeNoCertificate:
		return reasonNoCertificate
	case enrollment.CodeDeviceTaken:
		return "device_exists"
	case enrollment.CodeHubNotLinked:
		return "hub_not_linked"
	case enrollment.CodeHubRefused:
		return "hub_refused"
	}
	return "webhook"
}

// noteOutcome counts an attempt that has ended.
func (g *Registrar) noteOutcome(a *ingest.Applicant, r *enrollment.Registration) {
	if r.Status == enrollment.Assigned {
		g.counted.WithLabelValues(resultAssigned, assignedReason(r.Substatus)).Inc()
		return
	}
	g.note(a, resultFailed, failedReason(r.ErrorCode), "the registration failed: "+r.ErrorMessage)
}

// noteRefusal records err if it says that the applicant's credentials are wrong.
func (g *Registrar) noteRefusal(a *ingest.Applicant, err error) {
	if refusal := (*attest.Refusal)(nil); errors.As(err, &refusal) {
		g.note(a, resultRefused, refusal.Reason, refusal.Text)
	}
}

// note counts a request that did not lead to a hub, and adds it to what gemello refusals shows.
func (g *Registrar) note(a *ingest.Applicant, result, reason, text string) {
	g.counted.WithLabelValues(result, reason).Inc()
	client := "registrations/" + a.ID
	if enrollment.ValidID(a.ID) != nil {
		client = "registrations/?"
	}
	g.o.Refused(ingest.Refusal{Listener: a.Listener, Client: client, Remote: a.Remote, Cause: reason, Err: errors.New(text)})
}
