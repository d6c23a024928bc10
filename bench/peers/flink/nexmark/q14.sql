-- `auction` BIGINT, `bidder` BIGINT, `price` DOUBLE, `timeOfDay` STRING, `ts` BIGINT, `extra` STRING, `cs` BIGINT
INSERT INTO results SELECT auction, bidder, 0.908E0 * price,
  CASE WHEN HOUR(rt) BETWEEN 8 AND 18 THEN 'dayTime' WHEN HOUR(rt) <= 6 OR HOUR(rt) >= 20 THEN 'nightTime' ELSE 'otherTime' END,
  ts, extra, count_char(extra, 'c')
FROM bids WHERE 0.908E0 * price > 1000000 AND 0.908E0 * price < 50000000;
