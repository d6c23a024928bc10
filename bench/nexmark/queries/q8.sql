-- New users who have opened an auction.
, newcomers AS (SELECT id, name FROM persons GROUP BY id, name, TumblingWindow(second, 10) WINDOW BOUNDS START),
sellers AS (SELECT seller FROM auctions GROUP BY seller, TumblingWindow(second, 10) WINDOW BOUNDS START)
SELECT p.id, p.name, System.Timestamp() AS windowEnd
FROM newcomers p JOIN sellers a ON p.id = a.seller AND DATEDIFF(second, p, a) = 0
