SELECT deviceId, COUNT(*) AS n, AVG(temperature) AS avgTemperature, System.Timestamp() AS windowEnd
INTO [temperature]
FROM devices TIMESTAMP BY COALESCE(time, EventEnqueuedUtcTime)
GROUP BY deviceId, HoppingWindow(second, 60, 5)
