-- `auction` BIGINT, `windowEnd` TIMESTAMP(3), `bids` BIGINT, `bids1` BIGINT, `bids2` BIGINT, `bids3` BIGINT, `lowest` BIGINT, `highest` BIGINT, `mean` DOUBLE, `total` BIGINT
INSERT INTO results SELECT auction, window_end,
  COUNT(*),
  COUNT(*) FILTER (WHERE price < 10000),
  COUNT(*) FILTER (WHERE price >= 10000 AND price < 1000000),
  COUNT(*) FILTER (WHERE price >= 1000000),
  MIN(price), MAX(price), AVG(CAST(price AS DOUBLE)), SUM(price)
FROM TABLE(TUMBLE(TABLE bids, DESCRIPTOR(rt), INTERVAL '1' MINUTE)) GROUP BY auction, window_start, window_end;
