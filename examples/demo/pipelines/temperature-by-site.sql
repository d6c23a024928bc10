SELECT $tags.site AS site, COUNT(*) AS n, AVG(temperature) AS avgTemperature, System.Timestamp() AS windowEnd
INTO [temperature-by-site]
FROM devices TIMESTAMP BY COALESCE(time, EventEnqueuedUtcTime)
WHERE $tags.site IS NOT NULL
GROUP BY $tags.site, HoppingWindow(second, 60, 5)
