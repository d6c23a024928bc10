SELECT deviceId, COUNT(*) AS n, System.Timestamp() AS windowEnd
INTO counts
FROM devices TIMESTAMP BY time
GROUP BY deviceId, TumblingWindow(minute, 1)
