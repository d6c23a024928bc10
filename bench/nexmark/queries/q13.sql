-- Join with a side input.
SELECT b.auction, b.bidder, b.price, b.ts, s.label FROM bids b JOIN side s ON b.auction % 10000 = s.id
