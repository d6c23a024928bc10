-- `auction` BIGINT, `bidder` BIGINT, `price` BIGINT, `channel` STRING, `url` STRING, `ts` BIGINT, `extra` STRING, `itemName` STRING, `description` STRING, `initialBid` BIGINT, `reserve` BIGINT, `expires` BIGINT, `seller` BIGINT
INSERT INTO results
SELECT b.auction, b.bidder, b.price, b.channel, b.url, b.ts, b.extra, a.itemName, a.description, a.initialBid, a.reserve, a.expires, a.seller
FROM bids b JOIN auctions a ON b.auction = a.id AND a.rt BETWEEN b.rt - INTERVAL '10' SECOND AND b.rt + INTERVAL '10' SECOND
WHERE a.category = 10;
