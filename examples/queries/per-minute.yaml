# The average temperature per device and minute, by the time of the measurement.
name: per-minute
delay: 10s   # how long a window waits for delayed readings
repair: 1h   # how far back later readings still correct it
query: |
  SELECT deviceId, COUNT(*) AS readings, AVG(temperature) AS average,
         System.Timestamp() AS windowEnd
  INTO averages
  FROM devices TIMESTAMP BY time
  GROUP BY deviceId, TumblingWindow(minute, 1)
