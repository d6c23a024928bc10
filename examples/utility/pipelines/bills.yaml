name: bills
repair: 14d
# The tariff is 5 euros a month and 30 cents for each kWh.
query: |
  SELECT deviceId, System.Timestamp() AS windowEnd, COUNT(*) AS days,
         ROUND(SUM(kWh), 2) AS kWh, ROUND(5 + 0.3 * SUM(kWh), 2) AS euros
  INTO bills
  FROM daily TIMESTAMP BY windowEnd
  GROUP BY deviceId, TumblingWindow(month, 1, 'Europe/Brussels')
