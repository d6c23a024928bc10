package delivery

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sinks"
)

// Test implements sinkapi.Sinks. It builds a sink of its own, so it also works for a sink that is
// paused or that runs on another node, and it does not change the sink's position or counts.
func (m *Manager) Test(ctx context.Context, name string, by device.Audit) (out sinkapi.Tested, err error) {
	stored, broken := m.o.Node.StoredSinks()
	s := stored[name]
	switch {
	case broken[name] != nil:
		return out, invalidf("cannot test sink '%s': %v", name, broken[name])
	case s == nil:
		return out, sinkapi.ErrNoSink(name)
	}
	d, err := m.open(s)
	if err != nil {
		return out, fmt.Errorf("cannot test sink '%s': %w", name, err)
	}
	sink, err := m.o.Build(d)
	if err != nil {
		return out, invalidf("cannot test sink '%s': %v", name, err)
	}
	defer sink.Close()
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	out = sinkapi.Tested{Destination: s.Destination, Notes: []string{}}
	if tester, ok := sink.(sinks.Tester); ok {
		m.o.Logger.Info("sending a test alarm to a sink's destination", "sink", name, "actor", by.Actor)
		out.Sent = true
		out.Answer, err = tester.Test(ctx, sinks.Partition{HubID: m.hubID, Sink: name, SinkID: s.ID, Topic: d.Topic})
	} else {
		err = sink.Check(ctx)
	}
	if err != nil {
		// The error is not wrapped, so that a destination's timeout is not taken for one of the hub.
		return out, invalidf("the test of sink '%s' failed: %v", name, err)
	}
	if warner, ok := sink.(sinks.Warner); ok {
		out.Notes = append(out.Notes, warner.Warnings()...)
	}
	if out.Sent && !d.Alarms && d.Template != "" {
		out.Notes = append(out.Notes, "the sample is an alarm, so the template's placeholders for other columns were empty")
	}
	if rules, _ := m.o.Node.SharedSettings().WithPrefix(settings.AlarmRule); d.Alarms && len(rulesNotifying(rules, name)) == 0 {
		out.Notes = append(out.Notes, "no alarm rule notifies this sink yet; add --notify "+name+" to gemello alarm apply")
	}
	if s.Paused {
		out.Notes = append(out.Notes, "the sink is paused; run "+shellword.Gemello("sink", "resume").Operands(name).String()+" to continue")
	}
	return out, nil
}
