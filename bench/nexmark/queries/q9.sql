-- Winning bid of each auction, in windows of 10 seconds.
, valid AS (
  SELECT a.id, a.itemName, a.description, a.seller, a.category, b.id AS bid, b.bidder, b.price, b.ts, b.extra
  FROM auctions a JOIN bids b ON a.id = b.auction AND DATEDIFF(second, a, b) BETWEEN 0 AND 10 AND b.ts <= a.expires),
winners AS (SELECT id, TopOne() OVER (ORDER BY price DESC, bid ASC) AS w FROM valid GROUP BY id, TumblingWindow(second, 10) WINDOW BOUNDS START)
SELECT id, w.itemName, w.description, w.seller, w.category, w.bidder, w.price, w.ts, w.extra FROM winners
