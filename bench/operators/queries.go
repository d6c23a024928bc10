package operators

// query is the measured form of one operator. Its text has a verb for the result topic.
type query struct {
	name, text string
	sites      bool // the query joins the reference data "sites"
	// n is the value of the column n in every row.
	n int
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
}

// historyQuery writes no rows. It makes the hub write the twin history, which a replay of twin
// columns needs.
const historyQuery = "SELECT $twin.tags.site AS site INTO nothing FROM devices WHERE temperature < -273"
