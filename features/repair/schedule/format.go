package schedule

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

const (
	// KeyPrefix begins the key of a stored ledger, and is followed by the name of its pipeline.
	KeyPrefix = "s/"
	// formatVersion is that of a stored ledger, which docs/internals/formats/repairs.md describes.
	formatVersion = 1
)

// Encode returns the stored form of the ledger.
func (l *Ledger) Encode() ([]byte, error) {
	l.Version = formatVersion
	return json.Marshal(l)
}

// Decode reads the result of [Ledger.Encode].
func Decode(value []byte) (*Ledger, error) {
	l := &Ledger{}
	if err := json.Unmarshal(value, l); err != nil {
		return nil, err
	}
	if l.Version != formatVersion {
		return nil, fmt.Errorf("unknown format version %d; upgrade this node", l.Version)
	}
	return l, nil
}

type storedEntry struct {
	Device string       `json:"device,omitempty"`
	First  windows.Tick `json:"first"`
	Last   windows.Tick `json:"last"`
	Since  windows.Tick `json:"since,omitempty"`
}

// MarshalJSON implements [json.Marshaler].
func (s Set) MarshalJSON() ([]byte, error) {
	stored := make([]storedEntry, len(s))
	for i, e := range s {
		stored[i] = storedEntry{Device: e.Device, First: e.Ends.First(), Last: e.Ends.Last(), Since: e.Since}
	}
	return json.Marshal(stored)
}

// UnmarshalJSON implements [json.Unmarshaler].
func (s *Set) UnmarshalJSON(value []byte) error {
	var stored []storedEntry
	if err := json.Unmarshal(value, &stored); err != nil {
		return err
	}

	*s = make(Set, len(stored))
	for i, e := range stored {
		(*s)[i] = pendingEntry(e.Device, windows.Between(e.First, e.Last), e.Since)
	}
	return nil
}

type storedRequest struct {
	ID string `json:"id"`
	pipelineapi.RepairRequest
	Created time.Time `json:"created"`
	State   string    `json:"state"`
	Cause   string    `json:"cause,omitempty"`
	Percent int       `json:"percent"` // always 0
	Result
	OpenFrom time.Time                 `json:"openFrom,omitzero"`
	Done     windows.Tick              `json:"done"`
	Last     windows.Tick              `json:"last"`
	Findings Findings                  `json:"findings,omitempty"`
	Planned  bool                      `json:"planned,omitempty"`
	Chain    []string                  `json:"chain,omitempty"`
	Accepted int                       `json:"accepted,omitempty"`
	Totals   []pipelineapi.ColumnTotal `json:"totals,omitempty"`
}

// MarshalJSON implements [json.Marshaler].
func (r *Request) MarshalJSON() ([]byte, error) {
	return json.Marshal(storedRequest{
		ID: r.ID, RepairRequest: r.RepairRequest, Created: r.Created,
		State: r.State, Cause: r.Cause, Result: r.Result, OpenFrom: r.OpenFrom, Findings: r.Findings,
		Done: r.Left.After, Last: r.Left.Until,
		Planned: r.Planned, Chain: r.Chain, Accepted: r.Accepted, Totals: r.Totals,
	})
}

// UnmarshalJSON implements [json.Unmarshaler].
func (r *Request) UnmarshalJSON(value []byte) error {
	var s storedRequest
	if err := json.Unmarshal(value, &s); err != nil {
		return err
	}

	*r = Request{
		ID: s.ID, RepairRequest: s.RepairRequest, Created: s.Created,
		State: s.State, Cause: s.Cause, Result: s.Result, OpenFrom: s.OpenFrom, Findings: s.Findings,
		Left:    windows.Span{After: s.Done, Until: s.Last},
		Planned: s.Planned, Chain: s.Chain, Accepted: s.Accepted, Totals: s.Totals,
	}
	return nil
}

// storedReport has a reason twice: as text for the releases without codes, and as a code with its arguments.
type storedReport struct {
	pipelineapi.KeptRows
	Code    reasons.Code `json:"code"`
	Subject string       `json:"subject,omitempty"`
	Late    reasons.Late `json:"late,omitempty"`
	Device  string       `json:"device,omitempty"`
}

// MarshalJSON implements [json.Marshaler].
func (k *Report) MarshalJSON() ([]byte, error) {
	r := k.Reason
	return json.Marshal(storedReport{KeptRows: k.shown(), Code: r.Code, Subject: r.Subject, Late: r.Late, Device: r.Device})
}

// UnmarshalJSON implements [json.Unmarshaler].
func (k *Report) UnmarshalJSON(value []byte) error {
	var s storedReport
	if err := json.Unmarshal(value, &s); err != nil {
		return err
	}

	if !s.Code.IsKnown() { // another release has written the report
		*k = reportOf(s.KeptRows, decodeUncoded(s.Reason))
		return nil
	}
	*k = reportOf(s.KeptRows, reasons.Reason{Code: s.Code, Subject: s.Subject, Late: s.Late, Device: s.Device})
	return nil
}

// reportOf converts a report from the form of the admin API, whose text it ignores.
func reportOf(k pipelineapi.KeptRows, reason reasons.Reason) Report {
	ends := windows.Between(windows.TickOf(k.From), windows.TickOf(k.To))
	return Report{Reason: reason, Ends: ends, Rows: k.Rows, At: k.At}
}
