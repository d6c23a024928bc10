-- Directories of the URL.
, host AS (SELECT *, CHARINDEX('/', url, 9) + 1 AS a FROM bids),
one AS (SELECT *, CHARINDEX('/', url, a) + 1 AS b FROM host),
two AS (SELECT *, CHARINDEX('/', url, b) + 1 AS c FROM one)
SELECT auction, bidder, price, channel, SUBSTRING(url, a, b - a - 1) AS dir1, SUBSTRING(url, b, c - b - 1) AS dir2,
  SUBSTRING(url, c, CHARINDEX('/', url, c) - c) AS dir3
FROM two
