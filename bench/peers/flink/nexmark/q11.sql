-- `bidder` BIGINT, `bids` BIGINT, `windowStart` TIMESTAMP(3), `windowEnd` TIMESTAMP(3)
INSERT INTO results SELECT bidder, COUNT(*), window_start, window_end
FROM TABLE(SESSION(TABLE bids PARTITION BY bidder, DESCRIPTOR(rt), INTERVAL '10' SECOND)) GROUP BY bidder, window_start, window_end;
