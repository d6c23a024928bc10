-- User sessions.
SELECT bidder, COUNT(*) AS bids, System.WindowStart() AS windowStart, System.Timestamp() AS windowEnd
FROM bids GROUP BY bidder, SessionWindow(second, 10, 3600) OVER (PARTITION BY bidder)
