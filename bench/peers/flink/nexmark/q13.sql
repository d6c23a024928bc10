-- `auction` BIGINT, `bidder` BIGINT, `price` BIGINT, `ts` BIGINT, `label` STRING
INSERT INTO results SELECT auction, bidder, price, ts, side_input(MOD(auction, CAST(10000 AS BIGINT))) FROM bids;
