# Shifts begin at 06:00, 14:00 and 22:00 local time.
repair: 7d
key: none
query: |
  SELECT line, System.Timestamp() AS shiftEnd, ROUND(SUM(kWh), 3) AS kWh
  INTO shifts
  FROM energy TIMESTAMP BY windowEnd
  GROUP BY line, TumblingWindow(Duration(hour, 8), Offset(hour, 6), 'Asia/Seoul')
