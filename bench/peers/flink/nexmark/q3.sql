-- `name` STRING, `city` STRING, `state` STRING, `id` BIGINT
INSERT INTO results SELECT p.name, p.city, p.state, a.id
FROM auctions a JOIN persons p ON a.seller = p.id AND p.rt BETWEEN a.rt - INTERVAL '1' MINUTE AND a.rt + INTERVAL '1' MINUTE
WHERE a.category = 10 AND p.state IN ('OR', 'ID', 'CA');
