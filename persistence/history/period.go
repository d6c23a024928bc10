package history

import "github.com/gemello/gemello/windows"

// Period is the form in which manifests, files and settings store a [windows.Span]: the Unix milliseconds
// [From, To). The zero period is the zero span.
type Period struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// PeriodOf returns the stored form of a span.
func PeriodOf(s windows.Span) Period { return Period{From: s.FromMillis(), To: s.ToMillis()} }

// Span returns the span that is stored.
func (p Period) Span() windows.Span { return windows.SpanOfMillis(p.From, p.To) }

// IsZero reports whether no span is stored. The JSON option omitzero asks this, also of a type that embeds a period.
func (p Period) IsZero() bool { return p == Period{} }

// Extend joins a span to the span that is stored.
func (p *Period) Extend(s windows.Span) { *p = PeriodOf(p.Span().Join(s)) }
