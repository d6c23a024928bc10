-- Hot items.
, counts AS (SELECT auction, COUNT(*) AS bids FROM bids GROUP BY auction, HoppingWindow(second, 10, 2) WINDOW BOUNDS START),
highest AS (SELECT MAX(bids) AS most FROM counts GROUP BY System.Timestamp())
SELECT c.auction, c.bids, System.Timestamp() AS windowEnd
FROM counts c JOIN highest m ON c.bids = m.most AND DATEDIFF(second, c, m) = 0
