-- Reports a device that stops sending: one row for each message that no other message of the same
-- device follows within five minutes.
SELECT seen.deviceId, seen.EventEnqueuedUtcTime AS lastSeen, System.Timestamp() AS noticed
INTO silent
FROM devices seen
LEFT JOIN devices later
  ON seen.deviceId = later.deviceId
  AND DATEDIFF(second, seen, later) > 0 AND DATEDIFF(minute, seen, later) <= 5
WHERE later.deviceId IS NULL
