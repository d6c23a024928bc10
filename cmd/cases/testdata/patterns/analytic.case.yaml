# What scripts for Azure Stream Analytics often do with earlier events.
inputs: {parcels: parcels.csv}
cases:
  - name: an event that differs from the one before it
    query: SELECT code FROM parcels TIMESTAMP BY seen WHERE LAG(belt, 1) OVER (LIMIT DURATION(minute, 1)) <> belt
    expect: [{code: DE-220}, {code: DE-451}]
  - name: two events in a row that belong together
    query: |
      SELECT belt, code, LAG(code, 1) OVER (LIMIT DURATION(second, 5)) AS ahead, LAG(seen, 1) OVER (LIMIT DURATION(second, 5)) AS since
      FROM parcels TIMESTAMP BY seen WHERE LAG(belt, 1) OVER (LIMIT DURATION(second, 5)) = belt
    expect: [{belt: south, code: AT-317, ahead: DE-220, since: 2026-03-01T08:00:02Z}]
  - name: the time between two kinds of events
    query: |
      SELECT belt, DATEDIFF(second, LAST(seen) OVER (PARTITION BY belt LIMIT DURATION(hour, 1) WHEN grams > 500), seen) AS seconds
      FROM parcels TIMESTAMP BY seen WHERE grams < 100
    expect: [{belt: south, seconds: 1}, {belt: north, seconds: 8}]
  - name: the first event of each interval
    query: SELECT code FROM parcels TIMESTAMP BY seen WHERE IsFirst(second, 10) = 1
    expect: [{code: AT-107}, {code: AT-118}]
  - name: the first event of each interval and belt
    query: SELECT code FROM parcels TIMESTAMP BY seen WHERE IsFirst(second, 10) OVER (PARTITION BY belt) = 1
    expect: [{code: AT-107}, {code: DE-220}, {code: AT-118}]
  - name: how long a condition lasted
    query: |
      WITH pairs AS (
        SELECT *, LAG([seen]) OVER (LIMIT DURATION(hour, 24)) AS seenBefore, LAG([grams]) OVER (LIMIT DURATION(hour, 24)) AS gramsBefore
        FROM parcels TIMESTAMP BY [seen]
      )
      SELECT LAG(seen) OVER (LIMIT DURATION(hour, 24) WHEN gramsBefore < 500) [began], seenBefore [ended]
      FROM pairs WHERE [grams] < 500 AND gramsBefore > 500
    expect: [{began: 2026-03-01T08:00:02Z, ended: 2026-03-01T08:00:02Z}, {began: 2026-03-01T08:00:04Z, ended: 2026-03-01T08:00:04Z}]
