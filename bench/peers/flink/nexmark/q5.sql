-- `auction` BIGINT, `bids` BIGINT, `windowEnd` TIMESTAMP(3)
CREATE VIEW counts AS SELECT auction, COUNT(*) AS bids, window_start, window_end
FROM TABLE(HOP(TABLE bids, DESCRIPTOR(rt), INTERVAL '2' SECOND, INTERVAL '10' SECOND)) GROUP BY auction, window_start, window_end;
INSERT INTO results SELECT c.auction, c.bids, c.window_end
FROM counts c JOIN (SELECT MAX(bids) AS most, window_start, window_end FROM counts GROUP BY window_start, window_end) m
ON c.window_start = m.window_start AND c.window_end = m.window_end AND c.bids = m.most;
