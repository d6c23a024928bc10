-- Channel id.
SELECT auction, bidder, price, channel,
  CASE LOWER(channel) WHEN 'apple' THEN '0' WHEN 'google' THEN '1' WHEN 'facebook' THEN '2' WHEN 'baidu' THEN '3'
    ELSE SUBSTRING(url, CHARINDEX('channel_id=', url) + 11, 20) END AS channelId
FROM bids WHERE LOWER(channel) IN ('apple', 'google', 'facebook', 'baidu') OR CHARINDEX('channel_id=', url) > 0
