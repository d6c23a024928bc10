# What scripts for Azure Stream Analytics often do with sliding and session windows.
inputs: {parcels: parcels.csv}
cases:
  - name: several events within some time
    query: |
      SELECT belt, System.Timestamp() AS at FROM parcels TIMESTAMP BY seen WHERE grams > 50
      GROUP BY belt, SlidingWindow(second, 5) HAVING COUNT(*) >= 2
    expect: [{belt: south, at: 2026-03-01T08:00:03Z}, {belt: north, at: 2026-03-01T08:00:04Z}]
  - name: how long each burst of activity lasted
    query: |
      SELECT belt, MIN(seen) AS StartTime, MAX(seen) AS EndTime, DATEDIFF(second, MIN(seen), MAX(seen)) AS seconds
      FROM parcels TIMESTAMP BY seen GROUP BY belt, SessionWindow(second, 5, 60) OVER (PARTITION BY belt)
    expect:
      - {belt: south, StartTime: 2026-03-01T08:00:02Z, EndTime: 2026-03-01T08:00:03Z, seconds: 1}
      - {belt: north, StartTime: 2026-03-01T08:00:01Z, EndTime: 2026-03-01T08:00:04Z, seconds: 3}
      - {belt: north, StartTime: 2026-03-01T08:00:12Z, EndTime: 2026-03-01T08:00:12Z, seconds: 0}
  - name: an event together with the maximum of the time before it
    query: |
      WITH heaviest AS (
        SELECT System.TimeStamp() AS windowTime, belt, max(grams) AS top FROM parcels TIMESTAMP BY seen
        GROUP BY belt, SlidingWindow(second, 3)
      )
      SELECT p.code, h.top FROM parcels p TIMESTAMP BY seen
      JOIN heaviest h ON p.belt = h.belt AND p.seen = h.windowTime AND DATEDIFF(second, p, h) BETWEEN 0 AND 3
      WHERE p.grams < 100 AND h.top > 1000
    expect: [{code: AT-317, top: 1200}]
