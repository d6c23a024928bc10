-- `id` BIGINT, `itemName` STRING, `description` STRING, `seller` BIGINT, `category` BIGINT, `bidder` BIGINT, `price` BIGINT, `ts` BIGINT, `extra` STRING
CREATE VIEW valid AS SELECT a.id, a.itemName, a.description, a.seller, a.category, b.id AS bid, b.bidder, b.price, b.ts, b.extra, b.rt
FROM auctions a JOIN bids b ON a.id = b.auction AND b.rt BETWEEN a.rt AND a.rt + INTERVAL '10' SECOND AND b.ts <= a.expires;
INSERT INTO results SELECT id, itemName, description, seller, category, bidder, price, ts, extra FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end, id ORDER BY price DESC, bid ASC) AS place
  FROM TABLE(TUMBLE(TABLE valid, DESCRIPTOR(rt), INTERVAL '10' SECOND))) WHERE place <= 1;
