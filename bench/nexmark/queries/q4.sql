-- Average winning price of each category, in windows of 10 seconds.
, winning AS (
  SELECT a.id, a.category, MAX(b.price) AS price
  FROM auctions a JOIN bids b ON a.id = b.auction AND DATEDIFF(second, a, b) BETWEEN 0 AND 10 AND b.ts <= a.expires
  GROUP BY a.id, a.category, TumblingWindow(second, 10) WINDOW BOUNDS START)
SELECT category, AVG(price) AS mean, System.Timestamp() AS windowEnd FROM winning GROUP BY category, System.Timestamp()
