# What scripts for Azure Stream Analytics often do, over parcels on the belts of a sorting hall.
inputs: {parcels: parcels.csv}
cases:
  - name: some columns, without INTO
    query: SELECT code, grams FROM parcels
    expect:
      - {code: AT-107, grams: 350}
      - {code: DE-220, grams: 1200}
      - {code: AT-317, grams: 90}
      - {code: DE-451, grams: 800}
      - {code: AT-118, grams: 40}
  - name: text by its form
    query: SELECT * INTO found FROM parcels TIMESTAMP BY seen WHERE code LIKE 'AT%7'
    expect:
      found:
        - {belt: north, code: AT-107, seen: 2026-03-01T08:00:01Z, grams: 350}
        - {belt: south, code: AT-317, seen: 2026-03-01T08:00:03Z, grams: 90}
  - name: a value that depends on another
    query: |
      SELECT code, CASE WHEN grams > 500 THEN 'heavy' ELSE 'light' END AS chute, System.Timestamp() AS at
      INTO sorted FROM parcels TIMESTAMP BY seen WHERE belt = 'north'
    expect:
      sorted:
        - {code: AT-107, chute: light, at: 2026-03-01T08:00:01Z}
        - {code: DE-451, chute: heavy, at: 2026-03-01T08:00:04Z}
        - {code: AT-118, chute: light, at: 2026-03-01T08:00:12Z}
  - name: sums of groups
    query: |
      SELECT belt, COUNT(*) AS parcels, SUM(grams) AS grams INTO load
      FROM parcels TIMESTAMP BY seen GROUP BY belt, TumblingWindow(second, 10)
    expect:
      load:
        - {belt: north, parcels: 2, grams: 1150}
        - {belt: south, parcels: 2, grams: 1290}
        - {belt: north, parcels: 1, grams: 40}
  - name: numbers in quotes
    inputs:
      parcels: [{belt: north, grams: "350"}, {belt: north, grams: "40"}]
    query: SELECT belt, SUM(CAST(grams AS bigint)) AS grams INTO load FROM parcels GROUP BY belt, TumblingWindow(second, 10)
    expect:
      load: [{belt: north, grams: 390}]
  - name: belts whose clocks differ
    late: 1m
    inputs:
      parcels:
        - {belt: north, seen: 2026-03-01T08:00:01Z}
        - {belt: north, seen: 2026-03-01T08:00:21Z}
        - {belt: south, seen: 2026-03-01T08:00:02Z}
        - {belt: south, seen: 2026-03-01T08:00:11Z}
    query: |
      SELECT belt, System.Timestamp() AS ends, COUNT(*) AS n INTO load
      FROM parcels TIMESTAMP BY seen OVER belt GROUP BY belt, TumblingWindow(second, 10)
    expect:
      load:
        - {belt: north, ends: 2026-03-01T08:00:10Z, n: 1}
        - {belt: north, ends: 2026-03-01T08:00:30Z, n: 1}
        - {belt: south, ends: 2026-03-01T08:00:10Z, n: 1}
        - {belt: south, ends: 2026-03-01T08:00:20Z, n: 1}
  - name: how many different belts and codes
    query: |
      SELECT COUNT(DISTINCT belt) AS belts, COUNT(DISTINCT code) AS codes, COUNT(DISTINCT parcels) AS events
      INTO variety FROM parcels TIMESTAMP BY seen GROUP BY TumblingWindow(second, 10)
    expect:
      variety: [{belts: 2, codes: 4, events: 4}, {belts: 1, codes: 1, events: 1}]
  - name: the heaviest parcel of each belt
    query: |
      SELECT belt, TopOne() OVER (ORDER BY grams DESC) AS heaviest INTO top
      FROM parcels TIMESTAMP BY seen GROUP BY belt, TumblingWindow(minute, 1)
    expect:
      top:
        - {belt: north, heaviest: {belt: north, code: DE-451, seen: 2026-03-01T08:00:04Z, grams: 800}}
        - {belt: south, heaviest: {belt: south, code: DE-220, seen: 2026-03-01T08:00:02Z, grams: 1200}}
  - name: all of a window, as a step has made them
    query: |
      WITH light AS (SELECT code, grams / 10 AS decagrams FROM parcels TIMESTAMP BY seen WHERE grams < 500)
      SELECT Collect() AS parcels, Collect(code) AS codes, STRING_AGG(code, '+') AS joined, FIRST(code) AS first, LASTVALUE(code) AS last
      INTO lists FROM light GROUP BY TumblingWindow(minute, 1)
    expect:
      lists:
        - parcels: [{code: AT-107, decagrams: 35}, {code: AT-317, decagrams: 9}, {code: AT-118, decagrams: 4}]
          codes: [AT-107, AT-317, AT-118]
          joined: AT-107+AT-317+AT-118
          first: AT-107
          last: AT-118
  - name: the busiest of some windows
    query: |
      WITH load AS (SELECT belt, COUNT(*) AS n, System.Timestamp() AS ends FROM parcels TIMESTAMP BY seen GROUP BY belt, TumblingWindow(second, 10))
      SELECT TopOne() OVER (ORDER BY n DESC, belt) AS busiest INTO busy FROM load GROUP BY TumblingWindow(minute, 1)
    expect:
      busy: [{busiest: {belt: north, n: 2, ends: 2026-03-01T08:00:10Z}}]
  - name: the newest parcel every few seconds, also where none has come since
    query: |
      SELECT System.Timestamp() AS ends, TopOne(code) OVER (ORDER BY seen DESC) AS newest INTO latest
      FROM parcels TIMESTAMP BY seen GROUP BY HoppingWindow(second, 12, 4)
    expect:
      latest:
        - {ends: 2026-03-01T08:00:04Z, newest: DE-451}
        - {ends: 2026-03-01T08:00:08Z, newest: DE-451}
        - {ends: 2026-03-01T08:00:12Z, newest: AT-118}
        - {ends: 2026-03-01T08:00:16Z, newest: AT-118}
        - {ends: 2026-03-01T08:00:20Z, newest: AT-118}
  - name: records that came twice count once
    inputs:
      parcels:
        - {belt: north, seen: 2026-03-01T08:00:01Z, grams: 100}
        - {belt: north, seen: 2026-03-01T08:00:01Z, grams: 100}
        - {belt: north, seen: 2026-03-01T08:00:02Z, grams: 400}
    query: |
      WITH once AS (SELECT belt, grams FROM parcels TIMESTAMP BY seen GROUP BY belt, grams, System.Timestamp())
      SELECT belt, AVG(grams) AS grams INTO load FROM once GROUP BY belt, TumblingWindow(second, 10)
    expect:
      load: [{belt: north, grams: 250}]
