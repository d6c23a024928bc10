-- An action sends the rows to the devices: gemello sink apply shedding --topic shedding --action twin
WITH loads AS (
  SELECT deviceId, power, $tags.site AS site, $tags.priority AS priority
  FROM devices
  WHERE $tags.site IS NOT NULL
)
SELECT deviceId, enabled AS [desired.enabled]
INTO shedding
FROM actor.site(loads PARTITION BY site)
