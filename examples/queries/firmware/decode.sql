-- Two firmware versions send different payloads, and neither payload says which one it is:
--   1.x  {"t": 215, "h": 48}                      tenths of a degree Celsius, and percent
--   2.x  {"t": 70.7, "air": {"humidity": 0.48}}   degrees Fahrenheit, and a fraction
-- Each device reports its version in its twin, so every message is decoded by the version that its
-- sender had reported at that moment.
WITH readings AS (
  SELECT *, $twin.properties.reported.firmware AS firmware FROM devices
)
SELECT deviceId, firmware,
  ROUND(CASE WHEN firmware LIKE '1.%' THEN t / 10.0 ELSE (t - 32) / 1.8 END, 1) AS celsius,
  CASE WHEN firmware LIKE '1.%' THEN h ELSE ROUND(air.humidity * 100, 0) END AS humidity
INTO decoded
FROM readings
WHERE firmware LIKE '[12].%'

-- Messages that cannot be decoded are kept as they are.
SELECT * INTO undecoded FROM readings WHERE firmware IS NULL OR firmware NOT LIKE '[12].%'
