package operators

import "math"

// query is the measured form of one operator. Its text has a verb for the result topic.
type query struct {
	name, text string
	sites      bool // the query joins the reference data "sites"
	// n is the value of the column n in every row.
	n int
	// valid checks the other columns of a row, which may be the first row of its device. It may be nil.
	valid func(row result, first bool) bool
}

// result has the columns of a row that the benchmark checks.
type result struct {
	DeviceID                   string
	N                          int
	Rise, Humidity, SecondsHot float64
}

// queries begins with the tumbling window, with which the others are compared. No condition lets a
// query skip records before its operator.
var queries = []query{
	{name: "tumbling", n: readings, text: `
		SELECT deviceId, COUNT(*) AS n, AVG(temperature) AS mean INTO [%s] FROM devices TIMESTAMP BY ts
		GROUP BY deviceId, TumblingWindow(minute, 1)`},
	{name: "twin", n: readings, text: `
		SELECT deviceId, $twin.tags.site AS site, COUNT(*) AS n, AVG(temperature) AS mean INTO [%s] FROM devices TIMESTAMP BY ts
		WHERE temperature > $twin.properties.desired.limit
		GROUP BY deviceId, $twin.tags.site, TumblingWindow(minute, 1)`},
	{name: "reference", n: readings, sites: true, text: `
		SELECT d.deviceId, s.site, COUNT(*) AS n, AVG(d.temperature) AS mean INTO [%s] FROM devices d TIMESTAMP BY ts
		JOIN sites s ON d.deviceId = s.id
		GROUP BY d.deviceId, s.site, TumblingWindow(minute, 1)`},
	{name: "session", n: readings, text: `
		SELECT deviceId, COUNT(*) AS n, AVG(temperature) AS mean INTO [%s] FROM devices TIMESTAMP BY ts
		GROUP BY deviceId, SessionWindow(second, 5, 600)`},
	{name: "lag", n: spike, text: `
		SELECT deviceId, reading AS n, temperature INTO [%s] FROM devices TIMESTAMP BY ts
		WHERE temperature - LAG(temperature) OVER (PARTITION BY deviceId LIMIT DURATION(second, 5)) > 30`},
	{name: "join", n: spike, text: `
		SELECT a.deviceId, b.reading AS n, b.temperature INTO [%s] FROM devices a TIMESTAMP BY ts
		JOIN devices b TIMESTAMP BY ts ON a.deviceId = b.deviceId AND DATEDIFF(millisecond, a, b) BETWEEN 1 AND 1500
		WHERE b.temperature - a.temperature > 30`},
	{name: "sliding", n: 10, text: `
		SELECT deviceId, COUNT(*) AS n, AVG(temperature) AS mean INTO [%s] FROM devices TIMESTAMP BY ts
		GROUP BY deviceId, SlidingWindow(second, 10) HAVING MAX(reading) = 30`},
	// No key repeats, which is the most expensive case: the operator must remember every record.
	{name: "deduplicate", n: readings, text: `
		SELECT deviceId, COUNT(*) AS n, AVG(temperature) AS mean INTO [%s] FROM devices TIMESTAMP BY ts
		DEDUPLICATE BY deviceId, ts WITHIN Duration(minute, 10)
		GROUP BY deviceId, TumblingWindow(minute, 1)`},
	{name: "hold", n: readings, valid: validSeries, text: `
		SELECT deviceId, COUNT(*) AS n, INCREASE(reading) AS rise, TIME_AVG(humidity) AS humidity, TIME_WHEN(temperature > 50) AS secondsHot
		INTO [%s] FROM devices TIMESTAMP BY ts
		GROUP BY deviceId, TumblingWindow(minute, 1) HAVING COUNT(*) > 0 HOLD Duration(minute, 1)`},
}

// validSeries checks the aggregates over time. The number of a reading is a counter that restarts every
// minute, the humidity of a device is a constant that ends in .25, and the spike lasts one second.
func validSeries(row result, first bool) bool {
	rise := float64(readings)
	if first {
		rise-- // no step leads to a device's first reading
	}
	return row.Rise == rise && row.SecondsHot == 1 && math.Abs(math.Mod(row.Humidity, 1)-0.25) < 1e-9
}

// historyQuery writes no rows. It makes the hub write the twin history, which a replay of twin
// columns needs.
const historyQuery = "SELECT $twin.tags.site AS site INTO nothing FROM devices WHERE temperature < -273"
