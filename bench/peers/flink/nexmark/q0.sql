-- `auction` BIGINT, `bidder` BIGINT, `price` BIGINT, `ts` BIGINT, `extra` STRING
INSERT INTO results SELECT auction, bidder, price, ts, extra FROM bids;
