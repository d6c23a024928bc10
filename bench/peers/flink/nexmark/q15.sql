-- `windowEnd` TIMESTAMP(3), `bids` BIGINT, `bids1` BIGINT, `bids2` BIGINT, `bids3` BIGINT, `bidders` BIGINT, `bidders1` BIGINT, `bidders2` BIGINT, `bidders3` BIGINT, `auctions` BIGINT, `auctions1` BIGINT, `auctions2` BIGINT, `auctions3` BIGINT
INSERT INTO results SELECT window_end,
  COUNT(*),
  COUNT(*) FILTER (WHERE price < 10000),
  COUNT(*) FILTER (WHERE price >= 10000 AND price < 1000000),
  COUNT(*) FILTER (WHERE price >= 1000000),
  COUNT(DISTINCT bidder),
  COUNT(DISTINCT bidder) FILTER (WHERE price < 10000),
  COUNT(DISTINCT bidder) FILTER (WHERE price >= 10000 AND price < 1000000),
  COUNT(DISTINCT bidder) FILTER (WHERE price >= 1000000),
  COUNT(DISTINCT auction),
  COUNT(DISTINCT auction) FILTER (WHERE price < 10000),
  COUNT(DISTINCT auction) FILTER (WHERE price >= 10000 AND price < 1000000),
  COUNT(DISTINCT auction) FILTER (WHERE price >= 1000000)
FROM TABLE(TUMBLE(TABLE bids, DESCRIPTOR(rt), INTERVAL '1' MINUTE)) GROUP BY window_start, window_end;
