name: daily
delay: 10s
repair: 14d
# A step of more than 500 kWh is a glitch or a replaced meter.
query: |
  SELECT deviceId, System.Timestamp() AS windowEnd, LASTVALUE($tags.district) AS district,
         COUNT(energy) AS readings, INCREASE(energy, 500) AS kWh
  INTO daily
  FROM devices TIMESTAMP BY $time
       DEDUPLICATE BY deviceId, $time, energy WITHIN Duration(hour, 1)
  GROUP BY deviceId, TumblingWindow(day, 1, 'Europe/Brussels')
  HAVING COUNT(*) > 0
  HOLD Duration(day, 7)
