package importfile

import (
	"strings"
	"testing"
)

func TestADateAndATimeOfDayAreJoinedOrRefused(t *testing.T) {
	const (
		rows   = "\n13.02.2024;00:00;1\n13.02.2024;22:30;2\n"
		joined = "a 2024-02-12T23:00:00 n=1\na 2024-02-13T21:30:00 n=2"
	)
	for name, c := range map[string]struct{ data, column, want, refusal string }{
		"another name of the clock": {data: "Date;Time of day;n" + rows, want: joined},
		"a chosen date":             {data: "Tag;Uhrzeit;n" + rows, column: "Tag", want: joined},
		"a chosen clock":            {data: "Date;At;n" + rows, column: "At", want: joined},
		"only the clock is known":   {data: "Day;Time;n" + rows, want: joined},
		"names that match":          {data: "Ablesedatum;Ablesezeit;n" + rows, column: "Ablesedatum", want: joined},
		"both chosen":               {data: "Title\nDay, local;From;n" + rows, column: "day, local, from", want: joined + "\nthe header is on line 2, and the lines above it are left out"},
		"dates with midnight":       {data: "Date;Hour;n\n2024-02-13 00:00:00;00:00;1\n2024-02-13 00:00:00;22:30;2\n", want: joined},
		"JSON lines":                {data: `{"date":"2024-02-13","hour":"00:00","n":1}` + "\n" + `{"n":2,"hour":"22:30","date":"2024-02-13"}`, want: joined},

		"dates alone":                 {data: "Date;n\n13.02.2024;1\n", want: "a 2024-02-12T23:00:00 n=1"},
		"midnight by choice":          {data: "Date;Time\n13.02.2024;07:30\n", column: "Date,", want: `a 2024-02-12T23:00:00 Time="07:30"`},
		"whole times beside an hour":  {data: "time;hour\n13.02.2024 00:00;0\n13.02.2024 01:00;1\n", want: "a 2024-02-12T23:00:00 hour=0\na 2024-02-13T00:00:00 hour=1"},
		"a duration or a clock":       {data: "Date;Runtime;n" + rows, refusal: `set --time-column to "Date,Runtime" to join`},
		"a clock only in a later row": {data: "Date;From;n\n13.02.2024;;1\n13.02.2024;22:30;2\n", refusal: `"22:30" in the column "From"`},
		"the number of an hour":       {data: "Date;Hour;n\n13.02.2024;1;1\n", refusal: `"1" in the column "Hour" may be a time of day`},
		"two clocks":                  {data: "Date;Hour;Until\n13.02.2024;10:00;11:00\n", refusal: `"Date," to import all readings at midnight`},
		"two dates":                   {data: "Day;Time;Due\n13.02.2024;10:00;14.02.2024\n", refusal: `such as "Day,Time"`},
		"a chosen clock is missing":   {data: "Date;From;n" + rows, column: "Date,To", refusal: "but the columns are"},
	} {
		got, err := show(c.data, Options{Device: "a", Zone: zone("Europe/Rome"), TimeColumn: c.column})
		isRefused := err != nil && strings.Contains(err.Error(), c.refusal)
		if got != c.want || isRefused != (c.refusal != "") {
			t.Errorf("%s: got %q and the error %v, want %q", name, got, err, c.want+c.refusal)
		}
	}
}
