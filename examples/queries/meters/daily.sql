SELECT deviceId, System.WindowStart() AS day, System.Timestamp() AS windowEnd,
       COUNT(*) AS readings, INCREASE(energy) AS kWh,
       TIME_AVG(power) AS meanPower, TIME_WHEN(power > 5) AS secondsOn
INTO daily
FROM devices TIMESTAMP BY time
     DEDUPLICATE BY deviceId, time, seq, COALESCE(energy, -1), COALESCE(power, -1)
     WITHIN Duration(minute, 10)
GROUP BY deviceId, TumblingWindow(day, 1, 'Europe/Rome')
HOLD Duration(hour, 2)
