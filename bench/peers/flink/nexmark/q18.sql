-- `auction` BIGINT, `bidder` BIGINT, `price` BIGINT, `channel` STRING, `url` STRING, `ts` BIGINT, `extra` STRING
INSERT INTO results SELECT auction, bidder, price, channel, url, ts, extra FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end, bidder, auction ORDER BY id DESC) AS place
  FROM TABLE(TUMBLE(TABLE bids, DESCRIPTOR(rt), INTERVAL '10' SECOND))) WHERE place <= 1;
