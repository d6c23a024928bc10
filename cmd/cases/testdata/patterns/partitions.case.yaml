partitions: 4
inputs: {parcels: parcels.csv}
cases:
  - name: values of a group that lie in several partitions
    query: |
      SELECT COUNT(DISTINCT belt) AS belts, PERCENTILE_CONT(0.5) OVER (ORDER BY grams) AS median, Collect(code) AS codes,
        TopOne(code) OVER (ORDER BY grams DESC) AS heaviest, LASTVALUE(code) AS last, APPROX_PERCENTILE(grams, 0.5) AS ap
      INTO o FROM parcels TIMESTAMP BY seen GROUP BY TumblingWindow(minute, 1)
    expect:
      o: [{belts: 2, median: 350, codes: [AT-107, DE-220, AT-317, DE-451, AT-118], heaviest: DE-220, last: AT-118, ap: 350}]
