package panels

import "testing"

func TestASeriesReadsUnixSecondsAndExplainsNumbersInTexts(t *testing.T) {
	for row, warns := range map[string]bool{
		`{"time":1800000000,"deviceId":"17","t":1}`:      false,
		`{"time":1800000000000,"battery":"80.00","t":1}`: true,
	} {
		c := &series{timeColumn: "time", lines: map[lineKey][]point{}}
		if err := c.add([]byte(row)); err != nil || len(c.lines) != 1 || c.notes.has(textCode) != warns {
			t.Fatalf("%s gives the lines %v and the notes %+v: %v", row, c.lines, c.notes, err)
		}
		for _, points := range c.lines {
			if points[0].time != 1800000000000 {
				t.Errorf("%s has the time %d", row, points[0].time)
			}
		}
	}
}
