-- `auction` BIGINT, `price` BIGINT, `bidder` BIGINT, `ts` BIGINT, `extra` STRING
CREATE VIEW highest AS SELECT MAX(price) AS price, window_time AS rt
FROM TABLE(TUMBLE(TABLE bids, DESCRIPTOR(rt), INTERVAL '10' SECOND)) GROUP BY window_start, window_end, window_time;
INSERT INTO results SELECT b.auction, b.price, b.bidder, b.ts, b.extra
FROM bids b JOIN highest m ON b.price = m.price AND b.rt BETWEEN m.rt - INTERVAL '9.999' SECOND AND m.rt;
