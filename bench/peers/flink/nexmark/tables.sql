CREATE TABLE events (
  kind INT,
  ts BIGINT,
  person ROW<id BIGINT, name STRING, email STRING, creditCard STRING, city STRING, state STRING, extra STRING>,
  auction ROW<id BIGINT, itemName STRING, description STRING, initialBid BIGINT, reserve BIGINT, expires BIGINT,
    seller BIGINT, category BIGINT, extra STRING>,
  bid ROW<id BIGINT, auction BIGINT, bidder BIGINT, price BIGINT, channel STRING, url STRING, extra STRING>,
  rt AS TO_TIMESTAMP_LTZ(ts, 3),
  WATERMARK FOR rt AS rt - INTERVAL '4' SECOND
) WITH (
  'connector' = 'kafka', 'topic' = '@IN@', 'properties.bootstrap.servers' = '@BROKERS@', 'format' = 'json',
  'properties.group.id' = '@OUT@', 'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset'
);

CREATE TABLE results (@COLUMNS@) WITH (
  'connector' = 'kafka', 'topic' = '@OUT@', 'properties.bootstrap.servers' = '@BROKERS@',
  'format' = 'json', 'json.timestamp-format.standard' = 'ISO-8601',
  'properties.batch.size' = '262144', 'properties.linger.ms' = '20', 'properties.transaction.timeout.ms' = '600000',
  'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = '@OUT@'
);

CREATE VIEW persons AS SELECT e.person.id, e.person.name, e.person.city, e.person.state, ts, rt FROM events e WHERE kind = 0;

CREATE VIEW auctions AS SELECT e.auction.id, e.auction.itemName, e.auction.description, e.auction.initialBid, e.auction.reserve,
  e.auction.expires, e.auction.seller, e.auction.category, e.auction.extra, ts, rt FROM events e WHERE kind = 1;

CREATE VIEW bids AS SELECT e.bid.id, e.bid.auction, e.bid.bidder, e.bid.price, e.bid.channel, e.bid.url, e.bid.extra, ts, rt
  FROM events e WHERE kind = 2;

