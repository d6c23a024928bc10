-- Local item suggestion. The seller has registered within a minute of the auction.
SELECT p.name, p.city, p.state, a.id
FROM auctions a JOIN persons p ON a.seller = p.id AND DATEDIFF(second, a, p) BETWEEN -60 AND 60
WHERE a.category = 10 AND p.state IN ('OR', 'ID', 'CA')
