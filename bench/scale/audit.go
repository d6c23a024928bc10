package scale

import (
	"context"
	"errors"
	"fmt"
	"net/http"
)

// twinRow is what the audit reads of a twin.
type twinRow struct {
	DeviceID, ConnectionState string
	Revision                  int
}

// audit compares the hub's twins with what the devices and callers have seen.
type audit struct {
	connected func(device int) bool
	acked     map[int]int // see caller
	seen      []bool

	missing, lostUpdates, wrongStates int
	example                           twinRow
}

func newAudit(devices int, connected func(int) bool, acked map[int]int) *audit {
	return &audit{connected: connected, acked: acked, seen: make([]bool, devices), missing: devices}
}

func (a *audit) add(row twinRow) {
	device, ok := deviceNumber(row.DeviceID, len(a.seen))
	if !ok || a.seen[device] {
		return
	}
	a.seen[device] = true
	a.missing--
	if row.Revision < a.acked[device] {
		a.lostUpdates++
		a.example = row
	}
	if (row.ConnectionState == "Connected") != a.connected(device) {
		a.wrongStates++
		a.example = row
	}
}

// verdict returns nil if the rows so far are complete and correct.
func (a *audit) verdict() error {
	switch {
	case a.missing > 0:
		return fmt.Errorf("%d of %d devices are missing from the registry", a.missing, len(a.seen))
	case a.lostUpdates > 0 || a.wrongStates > 0:
		return fmt.Errorf("%d twins have lost an acknowledged update, and %d show a wrong connection state; for example %+v", a.lostUpdates, a.wrongStates, a.example)
	}
	return nil
}

// read adds all twins of the hub.
func (a *audit) read(ctx context.Context, n *node) error {
	query := []byte(`{"query":"SELECT deviceId, connectionState, properties.desired.revision AS revision FROM devices"}`)
	header := http.Header{"X-Ms-Max-Item-Count": {"1000"}}
	for {
		var rows []twinRow
		response, err := n.call(ctx, http.MethodPost, "/query", header, query, &rows)
		if err != nil {
			return err
		}
		for _, row := range rows {
			a.add(row)
		}
		next := response.Get("X-Ms-Continuation")
		if next == "" {
			return nil
		}
		header.Set("X-Ms-Continuation", next)
	}
}

// audit checks every twin. The hub needs some time to notice that the devices of a killed node are
// gone, so wrong connection states are printed and checked again. A loss fails the run at once.
func (r *run) audit(ctx context.Context) error {
	var verdict error
	passes := 0
	err := await(ctx, "correct connection states", func(context.Context) (bool, error) {
		a := newAudit(r.Devices, r.fleet.isConnected, r.caller.acked)
		if err := a.read(ctx, r.nodes[0]); err != nil { // a huge fleet may take longer than the wait
			return false, err
		}
		previous := verdict
		passes, verdict = passes+1, a.verdict()
		if verdict != nil && (previous == nil || previous.Error() != verdict.Error()) {
			fmt.Fprintf(r.out, "# pass %d of the audit: %v\n", passes, verdict)
		}
		return verdict == nil || a.missing > 0 || a.lostUpdates > 0, nil
	})
	if err := errors.Join(verdict, err); err != nil {
		return err
	}
	r.report("Audit", int64(r.Devices), r.Devices, "correct-twins", len(r.caller.acked), "updated-twins", r.fleet.tally.connected.Load(), "connected", passes, "passes")
	return nil
}
