-- Last bid of each bidder on each auction, in windows of 10 seconds.
, latest AS (SELECT bidder, auction, TopOne() OVER (ORDER BY id DESC) AS b FROM bids GROUP BY bidder, auction, TumblingWindow(second, 10) WINDOW BOUNDS START)
SELECT auction, bidder, b.price, b.channel, b.url, b.ts, b.extra FROM latest
