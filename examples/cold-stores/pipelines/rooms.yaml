# The hourly record of each room. A gateway's backlog corrects the rows of the last three days.
delay: 1m
repair: 3d
query: |
  SELECT deviceId, $tags.site AS site, System.Timestamp() AS windowEnd,
         COUNT(temperature) AS readings, MAX(temperature) AS warmest,
         TIME_WHEN(temperature > 6) AS secondsWarm
  INTO rooms
  FROM devices TIMESTAMP BY $time
       DEDUPLICATE BY deviceId, $time, temperature WITHIN Duration(hour, 1)
  WHERE $tags.kind = 'probe'
  GROUP BY deviceId, $tags.site, TumblingWindow(hour, 1) HOLD Duration(minute, 30)
