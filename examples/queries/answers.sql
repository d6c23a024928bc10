-- Answers a device that asks for its dew point. The answer carries the question's correlation ID.
SELECT deviceId,
       IoTHub.CorrelationId AS correlationId,
       temperature - (100 - humidity) / 5.0 AS [message.dewPoint]
INTO answers
FROM devices
WHERE question = 'dewPoint'
