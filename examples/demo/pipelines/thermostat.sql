WITH readings AS (
  SELECT deviceId, temperature, humidity, $twin.properties.desired.targetTemperature AS target FROM devices
)
SELECT * INTO thermostat FROM actor.thermostat(readings PARTITION BY deviceId)
