# The average temperature per device and minute, by the time of the measurement.
name: per-minute
late: 5m                      # a reading may arrive up to 5 minutes after it was taken
on_late: side_output          # an older reading goes to the topic gemello.late
on_out_of_order: side_output  # so does a reading that arrives after a newer one
query: |
  SELECT deviceId, COUNT(*) AS readings, AVG(temperature) AS average,
         System.Timestamp() AS windowEnd
  INTO averages
  FROM devices TIMESTAMP BY time
  GROUP BY deviceId, TumblingWindow(minute, 1)
