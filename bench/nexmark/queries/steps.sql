-- Each query continues this text.
WITH events AS (SELECT * FROM input TIMESTAMP BY DATEADD(millisecond, ts, '1970-01-01T00:00:00Z')),
persons AS (SELECT person.id, person.name, person.city, person.state, ts FROM events WHERE kind = 0),
auctions AS (SELECT auction.id, auction.itemName, auction.description, auction.initialBid, auction.reserve, auction.expires,
  auction.seller, auction.category, auction.extra, ts FROM events WHERE kind = 1),
bids AS (SELECT bid.id, bid.auction, bid.bidder, bid.price, bid.channel, bid.url, bid.extra, ts FROM events WHERE kind = 2)
