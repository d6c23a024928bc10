# Without TIMESTAMP BY, the actor also gets the readings that arrive late.
query: |
  SELECT deviceId, ended, minutes, ROUND(kWh, 3) AS kWh
  INTO runs
  FROM actor.runs(devices PARTITION BY deviceId)
functions: {runs: runs.js}
