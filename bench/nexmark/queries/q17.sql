-- Auction statistics, by the minute instead of the day.
SELECT auction, System.Timestamp() AS windowEnd,
  COUNT(*) AS bids,
  COUNT(CASE WHEN price < 10000 THEN 1 END) AS bids1,
  COUNT(CASE WHEN price >= 10000 AND price < 1000000 THEN 1 END) AS bids2,
  COUNT(CASE WHEN price >= 1000000 THEN 1 END) AS bids3,
  MIN(price) AS lowest, MAX(price) AS highest, AVG(price) AS mean, SUM(price) AS total
FROM bids GROUP BY auction, TumblingWindow(minute, 1) WINDOW BOUNDS START
