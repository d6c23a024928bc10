-- Bids with their auction, which has opened within 10 seconds of the bid.
SELECT b.auction, b.bidder, b.price, b.channel, b.url, b.ts, b.extra, a.itemName, a.description, a.initialBid, a.reserve, a.expires, a.seller
FROM bids b JOIN auctions a ON b.auction = a.id AND DATEDIFF(second, b, a) BETWEEN -10 AND 10
WHERE a.category = 10
