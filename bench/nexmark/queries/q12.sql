-- Bids of each bidder. The windows use event time, because windows of processing time differ in every run.
SELECT bidder, COUNT(*) AS bids, System.Timestamp() AS windowEnd FROM bids GROUP BY bidder, TumblingWindow(second, 10) WINDOW BOUNDS START
