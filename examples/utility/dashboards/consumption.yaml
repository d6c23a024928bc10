title: Consumption
audience: unlimited
timeZone: Europe/Brussels
range: last-month
panels:
  - title: Billed
    kind: number
    unit: €
    sql: SELECT SUM(euros) AS euros FROM bills
  - title: Districts
    kind: table
    sql: SELECT district, SUM(kWh) AS kWh FROM districts GROUP BY district
  - title: Bills
    kind: table
    sql: SELECT deviceId, days, kWh, euros FROM bills ORDER BY deviceId
