delay: 2s     # how long a window waits for delayed readings
repair: 14d   # how far back later readings still correct it
so_far: true  # queries also see today's total so far
query: |
  SELECT deviceId, System.WindowStart() AS day, SUM(liters) AS liters
  INTO daily
  FROM devices TIMESTAMP BY $time
  DEDUPLICATE BY deviceId, $time, liters WITHIN Duration(day, 1)
  GROUP BY deviceId, TumblingWindow(day, 1)
