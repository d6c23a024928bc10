package recorder

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/persistence/history"
)

// An import is announced after its commit, because a repair that begins earlier would not find the rows. A crash
// between the two steps must not lose the announcement, so the commit also sets [manifest.Manifest.Unannounced].
// A further commit clears that member. If the member is left over, the tidier announces its period for all devices.

// Span has the times of some imported readings of a device. An empty Device stands for all devices.
type Span struct {
	Device string
	history.Period
}

// spansOf returns the spans of a staged file, and the period of all spans. A pause of a day begins a new span.
func (s *session) spansOf(ctx context.Context, staged manifest.File) (spans []Span, all history.Period, err error) {
	day := s.o.Day.Milliseconds()
	err = s.eachRow(ctx, staged, rowsOf(nil, history.Key|history.Time|history.Properties|history.Readings), func(row *history.Row) error {
		times := measured.Times(row)
		all = all.Join(times)
		if last := len(spans) - 1; last >= 0 && spans[last].Device == string(row.Key) && times.From < spans[last].To+day {
			spans[last].Period = spans[last].Join(times)
		} else {
			spans = append(spans, Span{string(row.Key), times})
		}
		return nil
	})
	return spans, all, err
}

// announceLeftover announces an import that was interrupted after its commit. The caller has the tidier's turn.
func (s *session) announceLeftover(ctx context.Context) error {
	current, _ := s.manifests()
	if left := current.Unannounced; !left.IsZero() && s.o.Announce != nil {
		return s.announce(ctx, left.Imported, []Span{{Period: left.Period}})
	}
	return nil
}

func (s *session) announce(ctx context.Context, imported int64, spans []Span) error {
	if err := s.o.Announce(ctx, imported, spans); err != nil {
		return fmt.Errorf("the imported readings have changed, but the hub cannot start their repairs yet, and keeps trying: %w", err)
	}
	if current, _ := s.manifests(); current.Unannounced.IsZero() {
		return nil
	}
	return s.commit(ctx, func(m *manifest.Manifest) { m.Unannounced = manifest.Unannounced{} })
}
