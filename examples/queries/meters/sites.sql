WITH meters AS (
  SELECT deviceId, site, INCREASE(energy) AS kWh
  FROM devices TIMESTAMP BY time
  GROUP BY deviceId, site, TumblingWindow(Duration(hour, 8), Offset(hour, 6), 'Europe/Rome')
  HOLD Duration(hour, 2)
)
SELECT site, System.Timestamp() AS shiftEnd, SUM(kWh) AS kWh
INTO sites
FROM meters
GROUP BY site, System.Timestamp()
