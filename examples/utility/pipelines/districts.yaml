name: districts
repair: 14d
query: |
  SELECT district, System.Timestamp() AS windowEnd, COUNT(*) AS meters, ROUND(SUM(kWh), 2) AS kWh
  INTO districts
  FROM daily TIMESTAMP BY windowEnd
  GROUP BY district, TumblingWindow(day, 1, 'Europe/Brussels')
