package api

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/users"
)

// Figures are series of numbers about the node, kept in memory.
type Figures interface {
	// History returns the series of these names.
	History(r FiguresRequest) FiguresHistory
	// Latest returns the newest value of each series.
	Latest() LatestFigures
}

// figureNames are the names that series have. Those from rows to lag are by pipeline.
var figureNames = []string{"messages", "bytes", "connections", "connected", "rows", "late", "dead_letters", "lag", "cpu", "memory", "disk"}

// FigureNames are the names that series have.
func FigureNames() []string { return slices.Clone(figureNames) }

// FiguresStep is how often figures are taken.
const FiguresStep = 5 * time.Second

// FiguresRequest says which part of the history is asked for.
type FiguresRequest struct {
	Names []string // none: all
	Since time.Time
	Step  time.Duration // between two values, a multiple of FiguresStep; 0: the finest that reaches back to Since
}

// FiguresHistory holds series over the same time. Values[i] is the mean of the time from
// From + i*Step on, for one Step.
type FiguresHistory struct {
	From    time.Time       `json:"from"`
	Step    string          `json:"step"`
	Series  []FiguresSeries `json:"series"`
	LeftOut int             `json:"leftOut,omitempty"` // pipelines that there is no room for
	// MissingNodes are the nodes that did not respond to a request with scope=cluster.
	MissingNodes []string `json:"missingNodes,omitempty"`
}

// FiguresSeries is one series of a history.
type FiguresSeries struct {
	Name   string            `json:"name"`
	Labels map[string]string `json:"labels"`
	Values []Figure          `json:"values"`
}

// LatestFigures are the newest values of all series. Time is that of their place in the
// history.
type LatestFigures struct {
	Time   time.Time      `json:"time"`
	Step   string         `json:"step"`
	Series []LatestFigure `json:"series"`
	// MissingNodes are the nodes that did not respond to a request with scope=cluster.
	MissingNodes []string `json:"missingNodes,omitempty"`
}

// LatestFigure is the newest value of one series.
type LatestFigure struct {
	Name   string            `json:"name"`
	Labels map[string]string `json:"labels"`
	Value  Figure            `json:"value"`
}

// Of returns the series of these names.
func (l LatestFigures) Of(names []string) LatestFigures {
	l.Series = slices.DeleteFunc(slices.Clone(l.Series), func(f LatestFigure) bool { return !slices.Contains(names, f.Name) })
	return l
}

// Figure is one value. NaN, which is null in JSON, says that it is not known.
type Figure float32

// UnknownFigure is a gap in a series.
func UnknownFigure() Figure { return Figure(math.NaN()) }

// IsKnown reports whether there is a value.
func (f Figure) IsKnown() bool { return !math.IsNaN(float64(f)) }

// MarshalJSON writes as many digits as the value has.
func (f Figure) MarshalJSON() ([]byte, error) {
	if v := float64(f); math.IsNaN(v) || math.IsInf(v, 0) {
		return []byte("null"), nil
	}
	return strconv.AppendFloat(nil, float64(f), 'f', -1, 32), nil
}

// UnmarshalJSON reads what MarshalJSON writes.
func (f *Figure) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		*f = UnknownFigure()
		return nil
	}
	v, err := strconv.ParseFloat(string(text), 32)
	*f = Figure(v)
	return err
}

// checkFigureNames refuses names that no series has.
func checkFigureNames(names []string) error {
	for _, name := range names {
		if !slices.Contains(figureNames, name) {
			return fmt.Errorf("%w: unknown metric %.40q; use one of %s", device.ErrArgument, name, strings.Join(figureNames, ", "))
		}
	}
	return nil
}

func (a *Admin) figureRoutes() []adminRoute {
	return []adminRoute{
		{"statistics", a.o.Hub == nil, map[string]adminOperation{"GET": {"statistics", users.ReadHub, a.statistics}}},
		{"refusals", a.o.Refusals == nil, map[string]adminOperation{"GET": {"list_refusals", users.ReadHub, a.listRefusals}}},
		{"pools", false, map[string]adminOperation{"GET": {"list_pools", users.Administer, a.listPools}}},
		{"metrics", a.o.Figures == nil, map[string]adminOperation{"GET": {"figures", users.ReadHub, a.figures}}},
	}
}

// figures answers with a part of the history.
func (a *Admin) figures(ctx context.Context, c *rest.Call) error {
	r, err := a.figuresRequest(c.R.URL.Query())
	if err != nil {
		return err
	}
	cluster, err := isClusterScope(c.R.URL.Query().Get("scope"))
	if err != nil {
		return err
	}
	history := a.o.Figures.History(r)
	if cluster {
		if err := a.addOtherHistories(ctx, r, &history); err != nil {
			return err
		}
	}
	return c.Reply(http.StatusOK, rest.Marshal(history))
}

func (a *Admin) figuresRequest(q url.Values) (r FiguresRequest, err error) {
	r.Names = q["name"]
	if err = checkFigureNames(r.Names); err != nil {
		return r, err
	}
	if r.Since, err = rest.TimeOf(q, "since"); err != nil {
		return r, err
	}
	if r.Since.IsZero() {
		r.Since = a.Now().Add(-time.Hour)
	}
	if v := q.Get("step"); v != "" {
		r.Step, err = duration.Parse(v)
		if err != nil || r.Step < FiguresStep || r.Step > 24*time.Hour || r.Step%FiguresStep != 0 {
			return r, fmt.Errorf("%w: the parameter 'step' must be a multiple of 5s up to 24h, such as 1m, not %.20q", device.ErrArgument, v)
		}
	}
	return r, nil
}
