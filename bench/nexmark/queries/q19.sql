-- Ten highest bids of each auction, in windows of 10 seconds.
, best AS (SELECT auction, CollectTop(10) OVER (ORDER BY price DESC, id ASC) AS ranked FROM bids GROUP BY auction, TumblingWindow(second, 10) WINDOW BOUNDS START),
places AS (SELECT auction, r.ArrayValue.rank AS place, r.ArrayValue.value AS b FROM best CROSS APPLY GetArrayElements(ranked) AS r)
SELECT auction, b.bidder, b.price, b.channel, b.url, b.ts, b.extra, place FROM places
