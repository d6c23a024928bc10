# The daily report of each site follows the corrections of the hourly rows.
repair: 3d
query: |
  SELECT site, System.Timestamp() AS windowEnd, SUM(readings) AS readings,
         MAX(warmest) AS warmest, SUM(secondsWarm) AS secondsWarm
  INTO sites
  FROM rooms TIMESTAMP BY windowEnd
  GROUP BY site, TumblingWindow(day, 1)
