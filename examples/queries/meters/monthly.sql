SELECT deviceId, System.WindowStart() AS month, SUM(kWh) AS kWh
INTO monthly
FROM daily TIMESTAMP BY windowEnd
GROUP BY deviceId, TumblingWindow(month, 1, 'Europe/Rome')
