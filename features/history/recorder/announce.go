package recorder

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// An import is announced after its commit, because a repair that begins earlier would not find the rows. A crash
// between the two steps must not lose the announcement, so the commit also sets [manifest.Manifest.Unannounced].
// A further commit clears that member. If the member is left over, the tidier announces it.

// maxNotedSpans bounds that member. Beyond it, a crash marks the whole period of the import for all devices.
const maxNotedSpans = 1000

// DeviceSpan has the times of some imported readings of a device. An empty Device stands for all devices.
type DeviceSpan struct {
	Device string
	windows.Span
}

// spansOf returns the spans of a staged file, and the period of all spans. A pause of a day begins a new span.
func (s *session) spansOf(ctx context.Context, staged manifest.File) (spans []DeviceSpan, all windows.Span, err error) {
	day := windows.Ticks(s.o.Day)
	err = s.eachRow(ctx, staged, rowsOf(nil, history.Key|history.Time|history.Properties|history.Readings), func(row *history.Row) error {
		times := measured.Times(row)
		all = all.Join(times)

		last := len(spans) - 1
		sameDevice := last >= 0 && spans[last].Device == string(row.Key)
		if sameDevice && times.First() < spans[last].End()+day {
			spans[last].Span = spans[last].Join(times)
		} else {
			spans = append(spans, DeviceSpan{Device: string(row.Key), Span: times})
		}
		return nil
	})
	return spans, all, err
}

// noteOf returns spans in the form of [manifest.Unannounced.Devices].
func noteOf(spans []DeviceSpan) (periods []manifest.DevicePeriod) {
	if len(spans) > maxNotedSpans {
		return nil
	}

	for _, s := range spans {
		periods = append(periods, manifest.DevicePeriod{Device: s.Device, Period: history.PeriodOf(s.Span)})
	}
	return periods
}

// announceLeftover announces an import that was interrupted after its commit. The caller has the tidier's turn.
func (s *session) announceLeftover(ctx context.Context) error {
	current, _ := s.manifests()
	left := current.Unannounced
	if left.IsZero() || s.o.Announce == nil {
		return nil
	}

	var spans []DeviceSpan
	for _, p := range left.Devices {
		spans = append(spans, DeviceSpan{Device: p.Device, Span: p.Span()})
	}
	if len(spans) == 0 {
		spans = []DeviceSpan{{Span: left.Span()}}
	}
	return s.announce(ctx, left.Imported, spans)
}

func (s *session) announce(ctx context.Context, imported int64, spans []DeviceSpan) error {
	// No edit begins before the previous one has been announced, so the last receipt is the right one.
	var request string
	if current, _ := s.manifests(); len(current.Receipts) > 0 {
		request = current.Receipts[len(current.Receipts)-1].Request
	}

	if err := s.o.Announce(ctx, request, imported, spans); err != nil {
		return fmt.Errorf("the imported readings have changed, but the hub cannot start their repairs yet, and keeps trying: %w", err)
	}
	if current, _ := s.manifests(); current.Unannounced.IsZero() {
		return nil
	}
	return s.commit(ctx, func(m *manifest.Manifest) { m.Unannounced = manifest.Unannounced{} })
}
