-- `category` BIGINT, `mean` DOUBLE, `windowEnd` TIMESTAMP(3)
CREATE VIEW valid AS SELECT a.id, a.category, b.price, b.rt
FROM auctions a JOIN bids b ON a.id = b.auction AND b.rt BETWEEN a.rt AND a.rt + INTERVAL '10' SECOND AND b.ts <= a.expires;
CREATE VIEW winning AS SELECT id, category, MAX(price) AS price, window_time AS rt
FROM TABLE(TUMBLE(TABLE valid, DESCRIPTOR(rt), INTERVAL '10' SECOND)) GROUP BY id, category, window_start, window_end, window_time;
INSERT INTO results SELECT category, AVG(CAST(price AS DOUBLE)), window_end
FROM TABLE(TUMBLE(TABLE winning, DESCRIPTOR(rt), INTERVAL '10' SECOND)) GROUP BY category, window_start, window_end;
