package udf

import (
	"strings"
	"testing"
)

func TestDatesAreFormattedInTimeZones(t *testing.T) {
	e := newEngine(t)
	for expression, want := range map[string]string{
		"d.toLocaleString('en-US', { timeZone })":                                                      "'7/2/2026, 12:30:05 AM'",
		"new Date(d.toLocaleString('en-US', { timeZone })).toISOString()":                              "'2026-07-02T00:30:05.000Z'",
		"new Date().toLocaleString('sv', { timeZone })":                                                "'2026-03-04 13:30:45'",
		"d.toLocaleDateString('de-DE', { timeZone })":                                                  "'2.7.2026'",
		"d.toLocaleTimeString('en-GB', { timeZone: 'Asia/Kathmandu', timeZoneName: 'longOffset' })":    "'04:15:05 GMT+05:45'",
		"Intl.DateTimeFormat([], { timeZone, weekday: 'short' }).format(+d)":                           "'Thu'",
		"new Intl.DateTimeFormat('en', { timeZone, hour: 'numeric', hour12: false }).formatToParts(d)": "[{type:'hour' value:'00'}]",
		"d.toLocaleString('en', { timeZone: 'Rome' })":                                                 "the time zone Rome is unknown",
		"d.toLocaleString('en', { timezone: timeZone })":                                               "use one of timeZone,",
		"d.toLocaleString('th-TH')":                                                                    "the locale th-TH is not supported",
		"d.toLocaleString('it', { month: 'long' })":                                                    "it-IT is not supported",
		"Intl.DateTimeFormat().format('noon')":                                                         "Invalid time value",
		"(1.5).toLocaleString('de')":                                                                   "use toFixed",
		"new Intl.NumberFormat()":                                                                      "Intl.NumberFormat is not supported",
	} {
		c := callOf("const timeZone = 'Europe/Rome', d = new Date('2026-07-01T22:30:05Z');" + returning(expression))
		c.Function.Intl = true
		v, _, err := e.Run(c, generous)
		if show(v) != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %s, %v; want %s", expression, show(v), err, want)
		}
	}
}
