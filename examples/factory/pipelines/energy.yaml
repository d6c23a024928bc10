# Repairs count the backlog of a gateway that was offline for up to a week.
delay: 1m
repair: 7d
query: |
  SELECT deviceId, $tags.line AS line, System.Timestamp() AS windowEnd, ROUND(SUM(kWh), 3) AS kWh
  INTO energy
  FROM devices TIMESTAMP BY $time DEDUPLICATE BY deviceId, $time, kWh WITHIN Duration(hour, 1)
  WHERE kWh IS NOT NULL
  GROUP BY deviceId, $tags.line, TumblingWindow(hour, 1)
