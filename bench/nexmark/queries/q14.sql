-- Calculation with a user function.
, timed AS (SELECT *, DATEPART(hour, System.Timestamp()) AS h FROM bids)
SELECT auction, bidder, 0.908 * price AS price,
  CASE WHEN h BETWEEN 8 AND 18 THEN 'dayTime' WHEN h <= 6 OR h >= 20 THEN 'nightTime' ELSE 'otherTime' END AS timeOfDay,
  ts, extra, udf.countChar(extra, 'c') AS cs
FROM timed WHERE 0.908 * price > 1000000 AND 0.908 * price < 50000000
