# User functions in JavaScript, over readings of pumps.
inputs:
  pumps:
    - {deviceId: a, t: 2026-03-01T08:00:01Z, code: 1f, bar: 2, secs: 1, list: "3,4"}
    - {deviceId: b, t: 2026-03-01T08:00:02Z, code: ff, bar: 8, secs: 1, list: "5"}
    - {deviceId: a, t: 2026-03-01T08:00:07Z, code: "10", bar: 6, secs: 3, list: "6"}
    - {deviceId: a, t: 2026-03-01T08:00:12Z, code: "0", secs: 2}
functions:
  hex2Int: "function hex2Int(hex) { return parseInt(hex, 16); }"
  keys: "function main(record) { return Object.keys(record).join(); }"
  split: "function main(text) { return { all: text.split(',').map(Number) }; }"
  now: "function main() { return new Date(); }"
  guid: "function main() { return Math.random().toString(36).slice(2); }"
  shift: "function main(text) { return new Date(Date.parse(text) + 60000); }"
  trail: |
    function main() {
      this.init = function () { this.seen = []; };
      this.accumulate = function (value, timestamp) { this.seen.push(value + '@' + timestamp.getSeconds()); };
      this.computeResult = function () { return this.seen.join(' '); };
    }
  weighted: |
    function main() {
      this.init = function () { this.sum = 0; this.weight = 0; };
      this.accumulate = function (v) { this.sum += v.level * v.weight; this.weight += v.weight; };
      this.deaccumulate = function (v) { this.sum -= v.level * v.weight; this.weight -= v.weight; };
      this.deaccumulateState = function (other) { this.sum -= other.sum; this.weight -= other.weight; };
      this.computeResult = function () { result = this.sum / this.weight; return result; };
    }
cases:
  - name: a function in SELECT and WHERE, in any case
    query: SELECT UDF.HEX2INT(code) AS n FROM pumps WHERE udf.hex2Int(code) > 16
    expect: [{n: 31}, {n: 255}]
  - name: as a group key, in an aggregate and over an aggregate
    partitions: 3
    query: |
      SELECT udf.hex2Int(code) % 2 AS odd, SUM(udf.hex2Int(code)) AS total, udf.hex2Int(COUNT(*) * 10) AS n
      FROM pumps TIMESTAMP BY t GROUP BY udf.hex2Int(code) % 2, TumblingWindow(minute, 1)
    expect: [{odd: 1, total: 286, n: 32}, {odd: 0, total: 16, n: 32}]
  - name: the whole record
    query: SELECT udf.keys(pumps) AS names FROM pumps WHERE code = '0'
    expect: [{names: "deviceId,t,code,secs"}]
  - name: a record that a function returns, and APPLY over its array
    query: |
      WITH parsed AS (SELECT deviceId, udf.split(list) AS p FROM pumps WHERE bar > 0)
      SELECT deviceId, x.ArrayValue AS v FROM parsed CROSS APPLY GetArrayElements(p.[all]) x
    expect: [{deviceId: a, v: 3}, {deviceId: a, v: 4}, {deviceId: b, v: 5}, {deviceId: a, v: 6}]
  - name: a function does not see what an earlier step filters out
    refused: 0
    query: |
      WITH measured AS (SELECT * FROM pumps WHERE bar > 0)
      SELECT code FROM measured WHERE GetArrayLength(udf.split(list).[all]) = 2
    expect: [{code: 1f}]
  - name: an exception makes a dead letter, and the other records go on
    refused: 1
    query: SELECT GetArrayLength(udf.split(list).[all]) AS n FROM pumps
    expect: [{n: 2}, {n: 1}, {n: 1}]
  - name: in TIMESTAMP BY
    query: SELECT System.Timestamp() AS at FROM pumps TIMESTAMP BY udf.shift(t) WHERE deviceId = 'b'
    expect: [{at: 2026-03-01T08:01:02Z}]
  - name: the clock is the arrival time, and after a window the time of the row
    arrival_by: DATEADD(second, 2, t)
    query: |
      SELECT MAX(udf.now()) AS arrived, udf.now() AS closed FROM pumps TIMESTAMP BY t GROUP BY TumblingWindow(minute, 1)
    expect: [{arrived: 2026-03-01T08:00:14Z, closed: 2026-03-01T08:01:00Z}]
  - name: random numbers differ by record, call and element, but a step's column has one value
    query: |
      WITH one AS (SELECT udf.guid() AS id, udf.guid() AS other, udf.split(list).[all] AS items FROM pumps WHERE bar > 0),
        many AS (SELECT id, other, udf.guid() AS own FROM one CROSS APPLY GetArrayElements(items) x WHERE id = id AND id <> other)
      SELECT COUNT(*) AS n, COUNT(DISTINCT id) AS ids, COUNT(DISTINCT own) AS owns FROM many GROUP BY TumblingWindow(day, 1)
    expect: [{n: 4, ids: 3, owns: 4}]
  - name: random numbers differ by group and window
    query: |
      WITH w AS (SELECT udf.guid() AS id FROM pumps TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(second, 5))
      SELECT COUNT(DISTINCT id) AS ids, COUNT(DISTINCT udf.guid()) AS more FROM w GROUP BY TumblingWindow(day, 1)
    expect: [{ids: 4, more: 4}]
  - name: an aggregate gets all values in time order, NULL too, from all partitions
    partitions: 4
    query: SELECT uda.trail(bar) AS seen FROM pumps TIMESTAMP BY t GROUP BY TumblingWindow(minute, 1)
    expect: [{seen: 2@1 8@2 6@7 null@12}]
  - name: an aggregate gets records that were out of order, and elements in their order
    out_of_order: 10s
    late: 10s
    inputs:
      pumps: [{t: 2026-03-01T08:00:05Z, a: [9, 1]}, {t: 2026-03-01T08:00:03Z, a: [7]}, {t: 2026-03-01T08:00:05Z, a: [0]}]
    query: |
      SELECT uda.trail(x.ArrayValue) AS seen FROM pumps TIMESTAMP BY t CROSS APPLY GetArrayElements(a) x GROUP BY TumblingWindow(minute, 1)
    expect: [{seen: 7@3 9@5 1@5 0@5}]
  - name: a weighted average over the record of a step, in hopping windows, with HAVING
    query: |
      WITH value AS (SELECT bar AS level, secs AS weight FROM pumps TIMESTAMP BY t WHERE deviceId = 'a' AND bar > 0)
      SELECT System.Timestamp() AS at, uda.weighted(value) AS mean FROM value GROUP BY HoppingWindow(second, 10, 5)
      HAVING uda.weighted(value) > 2
    expect: [{at: 2026-03-01T08:00:10Z, mean: 5}, {at: 2026-03-01T08:00:15Z, mean: 6}]
  - name: an aggregate over a union, and over the rows of a window
    query: |
      WITH u AS (SELECT bar AS v FROM pumps TIMESTAMP BY t WHERE deviceId = 'a' UNION SELECT -bar AS v FROM pumps TIMESTAMP BY t WHERE deviceId = 'b'),
        w AS (SELECT uda.trail(v) AS seen FROM u GROUP BY TumblingWindow(second, 10))
      SELECT uda.trail(CONCAT('(', seen, ')')) AS seen FROM w GROUP BY TumblingWindow(minute, 1)
    expect: [{seen: (2@1 -8@2 6@7)@10 (null@12)@20}]
  - name: in the condition and the result of a join
    partitions: 2
    query: |
      SELECT udf.hex2Int(x.code) + udf.hex2Int(y.code) AS n FROM pumps x TIMESTAMP BY t JOIN pumps y TIMESTAMP BY t
      ON DATEDIFF(second, x, y) BETWEEN 1 AND 6 AND udf.hex2Int(x.code + y.code) > 8000
    expect: [{n: 286}, {n: 271}]
  - name: an aggregate in sliding windows
    partitions: 2
    query: SELECT uda.trail(bar) AS seen FROM pumps TIMESTAMP BY t WHERE bar > 0 GROUP BY SlidingWindow(second, 6)
    expect: [{seen: 2@1}, {seen: 2@1 8@2}, {seen: 8@2 6@7}, {seen: 6@7}]
  - name: an aggregate in session windows
    partitions: 2
    query: SELECT uda.trail(udf.hex2Int(code)) AS seen FROM pumps TIMESTAMP BY t GROUP BY SessionWindow(second, 3, 60)
    expect: [{seen: 31@1 255@2}, {seen: 16@7}, {seen: 0@12}]
  - name: an aggregate in several windows at once
    query: |
      SELECT uda.trail(code) AS seen FROM pumps TIMESTAMP BY t
      GROUP BY Windows(Window('short', TumblingWindow(second, 10)), Window('long', TumblingWindow(minute, 1)))
    expect: [{seen: 1f@1 ff@2 10@7}, {seen: 0@12}, {seen: 1f@1 ff@2 10@7 0@12}]
  - name: inside and around an analytic function
    query: |
      SELECT udf.hex2Int(code) - LAG(udf.hex2Int(code)) OVER (PARTITION BY deviceId LIMIT DURATION(minute, 1)) AS step
      FROM pumps TIMESTAMP BY t WHERE deviceId = 'a'
    expect: [{step: null}, {step: -15}, {step: -16}]
