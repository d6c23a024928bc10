SELECT deviceId, System.WindowStart() AS hour, LASTVALUE(energy) AS energy
INTO gaps
FROM devices TIMESTAMP BY time
GROUP BY deviceId, TumblingWindow(hour, 1)
HAVING COUNT(*) = 0
HOLD Duration(hour, 2)
