package definition

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/sql"
)

var (
	namePattern     = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)
	variablePattern = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]{0,63}$`)
)

const nameRule = "use 1 to 64 letters, digits, hyphens and underscores"

// CheckName returns an error unless a dashboard can have the name.
func CheckName(name string) error {
	if !namePattern.MatchString(name) {
		return fmt.Errorf("%.70q cannot be the name of a dashboard; %s%.0w", name, nameRule, device.ErrArgument)
	}
	return nil
}

// CheckPictureName returns an error unless a picture can have the name.
func CheckPictureName(name string) error {
	if !namePattern.MatchString(name) {
		return fmt.Errorf("%.70q cannot be the name of a picture; %s%.0w", name, nameRule, device.ErrArgument)
	}
	return nil
}

// Normalize fills in the defaults, and checks the dashboard and all of its queries. The error is an
// [*Error]. A second call changes nothing.
func (d *Dashboard) Normalize() error {
	if err := d.NormalizeLayout(); err != nil {
		return err
	}
	plan := d.Plan()
	for i, uses := range plan.Variables {
		if v := &d.Variables[i]; uses.Err != nil {
			return (&Error{Key: v.key(), Err: uses.Err}).in("variables", i, v.Name)
		}
	}
	for i, uses := range plan.Panels {
		if p := &d.Panels[i]; uses.Err != nil {
			return (&Error{Key: p.key(), Err: uses.Err}).in("panels", i, cmp.Or(p.Title, p.ID))
		}
	}
	return nil
}

// NormalizeLayout is like Normalize, but does not compile the queries.
func (d *Dashboard) NormalizeLayout() error {
	if err := d.normalizeOwnFields(); err != nil {
		return err
	}
	for i := range d.Variables {
		v := &d.Variables[i]
		err := v.normalize()
		if err == nil && d.Variable(v.Name) != v {
			err = invalid("name", "another variable has the same name")
		}
		if err != nil {
			return err.in("variables", i, v.Name)
		}
	}
	taken := map[string]bool{}
	for i := range d.Panels {
		p := &d.Panels[i]
		err := p.normalize(d)
		if err == nil && taken[p.ID] {
			err = invalid("id", "another panel has the ID %q", p.ID)
		}
		if err != nil {
			return err.in("panels", i, cmp.Or(p.Title, p.ID))
		}
		taken[p.ID] = p.ID != ""
	}
	for i := range d.Panels {
		if p := &d.Panels[i]; p.ID == "" {
			p.ID = p.freeID(taken)
			taken[p.ID] = true
		}
	}
	if encoded, err := json.Marshal(d); err != nil || len(encoded) > MaxBytes {
		return invalid("", "the dashboard is larger than %d KiB; split it into several dashboards", MaxBytes>>10)
	}
	return d.checkPatterns()
}

// checkPatterns limits the patterns of all queries together, because one request compiles them all.
func (d *Dashboard) checkPatterns() error {
	scripts := map[string][]string{} // by dialect
	for _, q := range d.queries() {
		scripts[q.Dialect] = append(scripts[q.Dialect], q.SQL)
	}
	if err := cmp.Or(sql.CheckPatterns(scripts[""]...), pastsql.CheckPatterns(strings.Join(scripts[pastsql.Postgres], "\n"), nil)); err != nil {
		return &Error{Err: err}
	}
	return nil
}

func (d *Dashboard) normalizeOwnFields() *Error {
	if err := CheckName(d.Name); err != nil {
		return &Error{Key: "name", Err: err}
	}
	d.Title, d.Range = cmp.Or(strings.TrimSpace(d.Title), d.Name), cmp.Or(d.Range, defaultRange)
	if d.Variables == nil {
		d.Variables = []Variable{}
	}
	if d.Panels == nil {
		d.Panels = []Panel{}
	}
	switch {
	case len(d.Variables) > MaxVariables:
		return invalid("variables", "the dashboard has %d variables, and the limit is %d", len(d.Variables), MaxVariables)
	case len(d.Panels) > MaxPanels:
		return invalid("panels", "the dashboard has %d panels, and the limit is %d; split it into several dashboards", len(d.Panels), MaxPanels)
	}
	if !IsCalendarRange(d.Range) && checkRange(d.Range) != nil {
		return invalid("range", "%.40q is not a range; use %s, or a duration of at least one second, such as 15m, 24h or 7d", d.Range, strings.Join(calendarRanges(), ", "))
	}
	return cmp.Or(tidy("title", &d.Title, maxTitle), tidy("description", &d.Description, maxDescription), d.Audience.normalize(), checkZone(d.TimeZone))
}

// tidy removes the white space around a text, and checks its length.
func tidy(key string, text *string, limit int) *Error {
	if *text = strings.TrimSpace(*text); len(*text) > limit {
		return invalid(key, "the text has %d bytes, and the limit is %d", len(*text), limit)
	}
	return nil
}

func checkRange(text string) *Error {
	if span, err := duration.Parse(text); err != nil || span < time.Second {
		return invalid("range", "%.40q is not a range; use a duration of at least one second, such as 15m, 24h or 7d", text)
	}
	return nil
}

func (v *Variable) normalize() *Error {
	switch {
	case !variablePattern.MatchString(v.Name):
		return invalid("name", "use 1 to 64 letters, digits and underscores, and do not begin with a digit")
	case v.Name == Bucket:
		return invalid("name", "@%s is built in; choose another name", Bucket)
	case len(v.Values) > MaxChoices:
		return invalid("values", "the variable has %d values, and the limit is %d", len(v.Values), MaxChoices)
	}
	if err := cmp.Or(tidy("label", &v.Label, maxTitle), v.Query.normalize()); err != nil {
		return err
	}
	if len(v.Values) > 0 && !v.IsZero() {
		return invalid("values", "the choices come either from values or from a query; remove one of them")
	}
	var err error
	for i := range v.Values {
		if v.Values[i], err = CheckValue(v.Values[i]); err != nil {
			return &Error{Key: "values", Err: err}
		}
	}
	if v.Default == nil {
		return nil
	}
	if v.Default, err = CheckValue(v.Default); err != nil {
		return &Error{Key: "default", Err: err}
	}
	if v.Default = Choose(v.Default, v.Values); len(v.Values) > 0 && !slices.Contains(v.Values, v.Default) {
		return invalid("default", "%v is not one of the values", v.Default)
	}
	return nil
}

func (p *Panel) normalize(d *Dashboard) *Error {
	width, height := p.Kind.defaultSize()
	if width == 0 {
		return invalid("kind", "%.40q is not a kind of panel; use timeseries, columns, states, bar, number, gauge, table, map, control or alarms", p.Kind)
	}
	p.Width, p.Height = cmp.Or(p.Width, width), cmp.Or(p.Height, height)
	switch builder, err := json.Marshal(p.Builder); {
	case p.ID != "" && !namePattern.MatchString(p.ID):
		return invalid("id", nameRule)
	case p.Width < 1 || p.Width > maxWidth:
		return invalid("width", "use 1 to %d columns", maxWidth)
	case p.Height < 1 || p.Height > maxHeight:
		return invalid("height", "use 1 to %d rows", maxHeight)
	case err != nil || len(builder) > maxBuilder:
		return invalid("builder", "it must be a JSON object of at most %d KiB; you can remove it", maxBuilder>>10)
	}
	err := cmp.Or(tidy("title", &p.Title, maxTitle), tidy("description", &p.Description, maxDescription), p.Query.normalize(), p.normalizeScale())
	if p.SQL == "" && (p.By == byArrival || p.By == byMeasured) {
		p.By = "" // the panel shows the present, which is the same by either time
	}
	switch {
	case err != nil:
		return err
	case p.By != "" && p.By != byArrival && p.By != byMeasured:
		return invalid("by", "%.40q is not a kind of time; use arrival or measured", p.By)
	case p.Arrival() && p.IsPostgres():
		return invalid("by", "the dialect postgres goes by the time of measurement; remove this key")
	case p.Range != "" && p.SQL == "":
		return invalid("range", "only a panel with sql can have a range")
	}
	return cmp.Or(p.checkKind(d), p.checkComparison(d))
}

// normalizeScale checks how the panel shows numbers.
func (p *Panel) normalizeScale() *Error {
	switch {
	case p.Decimals != nil && (*p.Decimals < 0 || *p.Decimals > maxDecimals):
		return invalid("decimals", "use 0 to %d", maxDecimals)
	case p.Min != nil && !isFinite(*p.Min):
		return invalid("min", "use a finite number")
	case p.Max != nil && (!isFinite(*p.Max) || p.Min != nil && *p.Max <= *p.Min):
		return invalid("max", "use a finite number that is greater than min")
	case len(p.Thresholds) > maxThresholds:
		return invalid("thresholds", "the panel has %d thresholds, and the limit is %d", len(p.Thresholds), maxThresholds)
	}
	slices.SortStableFunc(p.Thresholds, func(a, b Threshold) int { return cmp.Compare(a.Value, b.Value) })
	for i, t := range p.Thresholds {
		switch {
		case !slices.Contains([]string{"green", "yellow", "orange", "red", "blue", "gray"}, t.Color):
			return invalid("thresholds", "%.40q is not a color; use green, yellow, orange, red, blue or gray", t.Color)
		case !isFinite(t.Value) || i > 0 && t.Value == p.Thresholds[i-1].Value:
			return invalid("thresholds", "each threshold needs a finite value of its own")
		}
		if err := tidy("thresholds", &p.Thresholds[i].Label, maxTitle); err != nil {
			return err
		}
	}
	return tidy("unit", &p.Unit, maxName)
}

func isFinite(f float64) bool { return !math.IsNaN(f) && !math.IsInf(f, 0) }

func (p *Panel) checkSource() *Error {
	switch {
	case p.Kind.OverTime() && p.SQL == "":
		return invalid("devices", "a device query has no past, so a panel with a time axis needs sql")
	case p.Range != "":
		return checkRange(p.Range)
	}
	return nil
}

func (p *Panel) checkAlarms(d *Dashboard) *Error {
	if p.SQL != "" {
		return invalid("sql", "a list of alarms has no SQL; filter it with rule, severity, device or devices")
	}
	if p.Device != "" && p.Devices != "" {
		return invalid("devices", "there is also device; remove one of the two")
	}
	if err := alarm.CheckName(p.Rule); p.Rule != "" && err != nil {
		return invalid("rule", "%.70q cannot be the name of an alarm rule", p.Rule)
	}
	if p.Severity != "" && alarm.Severity(p.Severity).Rank() < 0 {
		return invalid("severity", "%.40q is not a severity; use critical, major, minor, warning or info", p.Severity)
	}
	return p.checkDevice(d)
}
