-- `auction` BIGINT, `bidder` BIGINT, `price` BIGINT, `channel` STRING, `channelId` STRING
INSERT INTO results SELECT auction, bidder, price, channel,
  CASE LOWER(channel) WHEN 'apple' THEN '0' WHEN 'google' THEN '1' WHEN 'facebook' THEN '2' WHEN 'baidu' THEN '3'
    ELSE SUBSTRING(url, POSITION('channel_id=' IN url) + 11, 20) END
FROM bids WHERE LOWER(channel) IN ('apple', 'google', 'facebook', 'baidu') OR POSITION('channel_id=' IN url) > 0;
