-- `bidder` BIGINT, `bids` BIGINT, `windowEnd` TIMESTAMP(3)
INSERT INTO results SELECT bidder, COUNT(*), window_end
FROM TABLE(TUMBLE(TABLE bids, DESCRIPTOR(rt), INTERVAL '10' SECOND)) GROUP BY bidder, window_start, window_end;
