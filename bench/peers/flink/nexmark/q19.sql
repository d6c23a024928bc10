-- `auction` BIGINT, `bidder` BIGINT, `price` BIGINT, `channel` STRING, `url` STRING, `ts` BIGINT, `extra` STRING, `place` BIGINT
INSERT INTO results SELECT auction, bidder, price, channel, url, ts, extra, place FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end, auction ORDER BY price DESC, id ASC) AS place
  FROM TABLE(TUMBLE(TABLE bids, DESCRIPTOR(rt), INTERVAL '10' SECOND))) WHERE place <= 10;
