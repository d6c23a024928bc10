# Habits of scripts that were written for Azure Stream Analytics.
partitions: 4
inputs: {parcels: parcels.csv}
cases:
  - name: all columns as they are
    query: SELECT * INTO Output FROM parcels WHERE grams < 50
    expect: [{belt: north, code: AT-118, seen: 2026-03-01T08:00:12Z, grams: 40}]
  - name: a position in WKT outside the area of a reference
    references: {yards: ../references/fences.json}
    inputs:
      trucks: [{deviceId: d2, at: POINT(9.5 53.5)}, {deviceId: d2, at: POINT(10.5 53.5)}]
    query: SELECT trucks.at FROM trucks JOIN yards ON trucks.deviceId = yards.deviceId WHERE ST_WITHIN(trucks.at, yards.shape) = 0
    expect: [{at: POINT(10.5 53.5)}]
  - name: PARTITION BY PartitionId after an analytic function
    query: |
      WITH pairs AS (SELECT code, LAG(code) OVER (LIMIT DURATION(second, 2)) AS ahead FROM parcels PARTITION BY PartitionId TIMESTAMP BY seen)
      SELECT code FROM pairs PARTITION BY PartitionId WHERE ahead IS NULL
    expect: [{code: AT-107}, {code: AT-118}]
  - name: PARTITION BY a column that the step does not select
    query: |
      WITH weights AS (SELECT grams FROM parcels PARTITION BY belt)
      SELECT grams FROM weights PARTITION BY belt WHERE grams > 1000
    expect: [{grams: 1200}]
  - name: a total over a step that repartitions
    query: |
      WITH spread AS (SELECT * FROM parcels TIMESTAMP BY seen PARTITION BY belt INTO 4)
      SELECT COUNT(*) AS n FROM spread GROUP BY TumblingWindow(minute, 1)
    expect: [{n: 5}]
  - name: GetElements, and the element as a group key
    inputs:
      parcels: [{labels: [fragile, cold]}, {labels: [fragile]}]
    query: SELECT l.ArrayValue AS label, COUNT(*) AS n FROM parcels CROSS APPLY GetElements(labels) AS l GROUP BY l, TumblingWindow(day, 1)
    expect: [{label: fragile, n: 2}, {label: cold, n: 1}]
  - name: the snapshot window in a list of windows
    query: |
      SELECT System.Window().Id, SUM(grams) AS grams FROM parcels TIMESTAMP BY seen WHERE belt = 'south'
      GROUP BY Windows(Window('each', System.Timestamp()), Window('all', TumblingWindow(minute, 1)))
    expect: [{Id: each, grams: 1200}, {Id: each, grams: 90}, {Id: all, grams: 1290}]
  - name: rules from reference data, which a function applies to the record of a step
    references: {rules: rules.json}
    functions: {breaks: "function main(row) { return row.most > row.limit ? 1 : 0; }"}
    query: |
      WITH measured AS (
        SELECT p.belt, p.PartitionId, r.id, f.ArrayValue AS field, GetRecordPropertyValue(p, f.ArrayValue) AS amount
        FROM parcels p PARTITION BY PartitionId TIMESTAMP BY p.seen JOIN rules r ON r.belt = p.belt CROSS APPLY GetArrayElements(r.fields) f),
      peaks AS (
        SELECT m.id, m.PartitionId, MAX(m.amount) AS most FROM measured m PARTITION BY PartitionId GROUP BY m.id, m.PartitionId, TumblingWindow(minute, 1)),
      merged AS (SELECT k.id, MAX(k.most) AS most FROM peaks k PARTITION BY PartitionId GROUP BY k.id, System.Timestamp),
      judged AS (SELECT g.id, g.most, r.limit FROM merged g PARTITION BY PartitionId JOIN rules r ON g.id = r.id)
      SELECT j.* FROM judged j PARTITION BY PartitionId WHERE udf.breaks(j) = 1
    expect: [{id: 2, most: 1200, limit: 1000}]
