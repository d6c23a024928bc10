-- Highest bid.
, highest AS (SELECT MAX(price) AS price FROM bids GROUP BY TumblingWindow(second, 10) WINDOW BOUNDS START)
SELECT b.auction, b.price, b.bidder, b.ts, b.extra
FROM bids b JOIN highest m ON b.price = m.price AND DATEDIFF(millisecond, b, m) BETWEEN 1 AND 10000
