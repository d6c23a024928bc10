-- `auction` BIGINT, `bidder` BIGINT, `price` DOUBLE, `ts` BIGINT, `extra` STRING
INSERT INTO results SELECT auction, bidder, 0.908E0 * price, ts, extra FROM bids;
