-- Bidding statistics, by the minute instead of the day.
SELECT System.Timestamp() AS windowEnd,
  COUNT(*) AS bids,
  COUNT(CASE WHEN price < 10000 THEN 1 END) AS bids1,
  COUNT(CASE WHEN price >= 10000 AND price < 1000000 THEN 1 END) AS bids2,
  COUNT(CASE WHEN price >= 1000000 THEN 1 END) AS bids3,
  COUNT(DISTINCT bidder) AS bidders,
  COUNT(DISTINCT CASE WHEN price < 10000 THEN bidder END) AS bidders1,
  COUNT(DISTINCT CASE WHEN price >= 10000 AND price < 1000000 THEN bidder END) AS bidders2,
  COUNT(DISTINCT CASE WHEN price >= 1000000 THEN bidder END) AS bidders3,
  COUNT(DISTINCT auction) AS auctions,
  COUNT(DISTINCT CASE WHEN price < 10000 THEN auction END) AS auctions1,
  COUNT(DISTINCT CASE WHEN price >= 10000 AND price < 1000000 THEN auction END) AS auctions2,
  COUNT(DISTINCT CASE WHEN price >= 1000000 THEN auction END) AS auctions3
FROM bids GROUP BY TumblingWindow(minute, 1) WINDOW BOUNDS START
