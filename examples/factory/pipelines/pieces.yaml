delay: 1m
repair: 7d
key: none
query: |
  SELECT job, System.Timestamp() AS windowEnd, SUM(pieces) AS pieces
  INTO pieces
  FROM production TIMESTAMP BY time
  GROUP BY job, TumblingWindow(hour, 1)
