-- The average temperature per device and minute, computed on the gateway.
SELECT IoTHub.ConnectionDeviceId AS deviceId, AVG(temperature) AS temperature, System.Timestamp() AS time
INTO averages
FROM telemetry
GROUP BY IoTHub.ConnectionDeviceId, TumblingWindow(minute, 1)
